import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { Change } from "../../../../model/cluster/view.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { AssignmentItem } from "../../../../model/task/assignment.ts";
import { healthRecheckFailure } from "../../../../model/task/checks.ts";
import { type AffectedNodes, Assigner } from "../../../assign/assigner.ts";
import { managerFeatures } from "../../../control/test/features.ts";
import { passwordFile, RouteScenario, route } from "../../../plan/scenario/routes.ts";
import { apply } from "../../../store/state.ts";

let scenario: RouteScenario;
let assigner: Assigner;
let affected: AffectedNodes;
const createAssigner = (): Assigner =>
  new Assigner(
    () => scenario.world.state,
    managerFeatures,
    (error) => {
      throw error;
    },
  );

beforeEach(() => {
  scenario = new RouteScenario();
  assigner = createAssigner();
  scenario.world.onApplied = (changes) => {
    affected = assigner.onCommit(changes);
    // The incrementally updated assignments must equal the assignments that a new leader computes from scratch.
    if (isCompared) for (const node of ["m1", "w1"]) expect(getItems(node)).toEqual(getItems(node, createAssigner()));
  };
  isCompared = true;
});
let isCompared = true;

function getItems(node: string, from: Assigner = assigner): Readonly<Record<string, AssignmentItem | undefined>> {
  const { own = new Map(), proxy } = from.getAssignments(asId(node)) ?? {};
  return Object.fromEntries([...own, ...[...(proxy?.keys() ?? [])].map((key) => [key, proxy?.get(key)?.item])]);
}

const listItems = <Kind extends AssignmentItem["kind"]>(kind: Kind, node = "w1") =>
  Object.values(getItems(node)).filter((item): item is AssignmentItem & { kind: Kind } => item?.kind === kind);
const listBackendPorts = () =>
  listItems("routes").flatMap(({ routes }) => routes.flatMap(({ backends }) => backends.map(({ port }) => port)));
const listServingNodes = () => ["m1", "w1", "w2", "w3"].filter((node) => listItems("routes", node).length > 0);

function commit(change: Change): void {
  const { state, now, onApplied } = scenario.world;
  onApplied(apply(state, { index: state.index + 1, nowMs: now, changes: [change] }));
}

function issue(host: string, chain: string): void {
  const id = `acme/${host}`;
  const meta = { version: 0, createdAt: 0, updatedAt: 0 };
  commit({
    table: "certificate",
    id,
    row: { id, meta, host, issuer: "acme", issued: { chain, key: "KEY", notBefore: 0, notAfter: 1 } },
  });
}

test("creates no proxy assignments unless a route exists", () => {
  scenario.runAll("create plain", `create web ${route("a.test")}`, "work");
  expect(listItems("proxySettings")).toHaveLength(1);
  scenario.run("rm web");
  expect(assigner.getAssignments(asId("w1"))?.proxy).toBeUndefined();
});

test("selects ingress nodes by their label", () => {
  scenario.runAll("nodes w3", `create web ${route("a.test")}`);
  expect(listServingNodes()).toEqual(["m1", "w1", "w2", "w3"]);
  scenario.run("label m1 skein.ingress=false");
  expect(listServingNodes()).toEqual(["w1", "w2", "w3"]);
  scenario.run("label w2 skein.ingress=true");
  expect([listServingNodes(), affected.affectsAll]).toEqual([["w2"], true]);
  scenario.run("label w2");
  expect([listServingNodes(), affected.affectsAll]).toEqual([["w1", "w2", "w3"], true]);
});

test("lists a down node in the proxy settings until it returns", () => {
  const listDownNodes = () => listItems("proxySettings")[0]?.downNodes;
  const node = assertPresent(scenario.world.state.node(asId("w2")), "w2");
  commit({ table: "node", id: node.id, row: { ...node, dataPathAddress: "192.0.2.3" } });
  scenario.runAll(`create web ${route("a.test")}`, "work", "kill w2");
  expect(listDownNodes()).toEqual([{ nodeIndex: node.slice, dataPathAddress: "192.0.2.3" }]);
  scenario.run("revive w2");
  expect(listDownNodes()).toBeUndefined();
});

test("lists up to five ingress nodes as witnesses, whether or not they are down", () => {
  const getWitnesses = () => listItems("proxySettings")[0]?.witnesses;
  scenario.runAll(`create web ${route("a.test")}`, "label w2 skein.public-address=203.0.113.7", "kill w2");
  expect(getWitnesses()?.map(({ addresses }) => addresses.includes("203.0.113.7"))).toEqual([false, false, true]);
  scenario.run("nodes w3 w4 w5 w6");
  expect(getWitnesses()).toHaveLength(5);
  scenario.run("label w1 skein.ingress=true");
  expect(getWitnesses()).toBeUndefined();
});

test("keeps a route's only backend while its node is down", () => {
  scenario.runAll(`create web ${route("a.test")} constraint=node.hostname==w2`, "work", "kill w2");
  expect(listBackendPorts()).toEqual([3000]);
});

test("adds the route's port to running tasks without replacing them", () => {
  scenario.runAll("create web constraint=node.hostname==w1", "work");
  const [before] = listItems("task");
  scenario.run(`update web ${route("a.test")}`);
  expect(listItems("task")).toEqual([
    { ...before, ports: [{ Protocol: "tcp", TargetPort: 3000, PublishMode: "ingress" }] },
  ]);
  expect(listItems("routes")[0]?.routes[0]?.backends).toEqual([
    { taskId: before?.id, address: before?.gatewayAddress, port: 3000 },
  ]);
});

test("keeps the previous route port for tasks that an update is about to replace", () => {
  scenario.runAll(`create web order=start-first ${route("a.test")}`, "work", "update web skein.http.port=4000");
  expect(listBackendPorts()).toEqual([4000]);
  scenario.run("update web image=web:2 skein.http.port=5000");
  expect(listBackendPorts()).toEqual([4000]);
  scenario.runAll("work", "wait 5000");
  expect(listBackendPorts()).toEqual([5000]);
});

test("keeps the old tasks' port, protocol and paths until the release command has succeeded", () => {
  scenario.runAll(`create web ${route("a.test", "path=/app")}`, "work");
  const next = route("b.test", "port=4000", "protocol=grpc", "strip-path=true", "allow=10.0.0.0/8");
  scenario.runAll(
    `update web image=web:2 onfail=pause skein.release.command=migrate ${next}`,
    "work",
    "report web.release-a=failed:1",
    "work",
  );
  expect(listItems("routes")[0]?.routes).toMatchObject([
    { hosts: ["b.test"], allow: ["10.0.0.0/8"], isHttp2: false, stripPath: false, backends: [{ port: 3000 }] },
  ]);
  scenario.runAll("update web image=web:3", "work", "report web.release-b=complete", "work", "wait 5000");
  expect(listItems("routes")[0]?.routes).toMatchObject([
    { isHttp2: true, stripPath: true, backends: [{ port: 4000 }] },
  ]);
});

test.each([
  ["the port that served its URL", "sticky=true", 3000],
  ["its own port if the old port is protected", "allow=10.0.0.0/8", 4000],
])("sends a new route's requests for old tasks to %s", (_, option, port) => {
  scenario.runAll(`create web ${route("a.test", option)}`, "work");
  const api = "skein.http.api.host=a.test skein.http.api.path=/api skein.http.api.port=4000";
  scenario.runAll(`update web image=web:2 skein.release.command=migrate ${api}`, "work");
  expect(listBackendPorts()).toEqual([3000, port]);
  scenario.runAll("report web.release-a=complete", "work", "wait 5000");
  expect(listBackendPorts()).toEqual([3000, 4000]);
});

test("assigns only the certificates and secrets that routes use", () => {
  const listFiles = () => Object.fromEntries(listItems("proxyFile").map(({ id, content }) => [id, content]));
  issue("unused.test", "UNUSED");
  scenario.createFile("createSecret", "users", passwordFile);
  scenario.runAll(`create a ${route("a.test", "auth=secret:users")}`, `create b ${route("a.test", "path=/b")}`);
  issue("a.test", "FIRST");
  expect(listFiles()).toEqual({ "secret/users": passwordFile, "certificate/acme/a.test": "FIRST\nKEY" });
  issue("a.test", "RENEWED");
  scenario.run("rm a");
  expect(listFiles()).toEqual({ "certificate/acme/a.test": "RENEWED\nKEY" });
  scenario.run("rm b");
  expect(listFiles()).toEqual({});
});

test("reads and updates only the affected service in a cluster with 1,000 routes", () => {
  isCompared = false;
  for (let index = 0; index < 1_000; index += 1) scenario.run(`create s${index} replicas=0 ${route(`s${index}.test`)}`);
  const { state } = scenario.world;
  const part = assertPresent(assigner.getAssignments(asId("w1"))?.proxy, "the proxy's items");
  const { version } = part;
  const read = new Set<string>();
  const getService = state.service.bind(state);
  state.service = (id) => {
    read.add(id);
    return getService(id);
  };
  issue("s7.test", "CHAIN");
  scenario.run("scale s7 1");
  const id = state.serviceByName("s7")?.id;
  expect([...read]).toEqual([id]);
  expect(part.changedSince(version)).toEqual(new Set([`routes/${id}`, "proxyFile/certificate/acme/s7.test"]));
});

test("rebuilds only the routes below a changed restriction", () => {
  const paths = { admin: "/admin", reports: "/admin/reports", shop: "/shop" };
  for (const [name, path] of Object.entries(paths)) scenario.run(`create ${name} ${route("a.test", `path=${path}`)}`);
  scenario.run(`create other ${route("b.test", "path=/admin/reports")}`);
  isCompared = false;
  const { state } = scenario.world;
  const read = new Set<string | undefined>();
  const getService = state.service.bind(state);
  const onApplied = scenario.world.onApplied;
  scenario.world.onApplied = (changes) => {
    state.service = (id) => {
      read.add(getService(id)?.spec.Name);
      return getService(id);
    };
    onApplied(changes);
    state.service = getService;
  };
  scenario.run("update admin skein.http.allow=10.0.0.0/8");
  expect(read).toEqual(new Set(["admin", "reports"]));
});

const urls = ["a.test", "*.test", "b.test,a.test", "b.test"].flatMap((host) =>
  ["/", "/a", "/A/b"].map((path) => ({ host, path })),
);

test.each(urls)("updates every route that inherits from $host and $path as a new leader would", ({ host, path }) => {
  const isRival = (other) => other.path === path && other.host.split(",").some((each) => host.includes(each));
  for (const other of urls.filter((each) => !isRival(each))) {
    scenario.run(`create other replicas=0 ${route(other.host, `path=${other.path}`)}`);
    scenario.runAll(
      `create source replicas=0 ${route(host, `path=${path}`, "allow=10.0.0.0/8")}`,
      "update source skein.http.allow=10.0.0.0/16",
      "update source skein.http.allow=off",
      "update source skein.http.allow=10.0.0.0/24",
      "update source skein.http.host=c.other",
      `update source skein.http.host=${host}`,
      "rm source",
      "rm other",
    );
    expect(listItems("routes")).toEqual([]);
  }
});

test("takes a task out of its route when its health check fails after an early success", () => {
  scenario.runAll(`create web replicas=2 ${route("a.test")}`, "work");
  expect(listBackendPorts()).toHaveLength(2);
  const [{ id: taskId, nodeId }] = scenario.world.state.tasks();
  const report = { taskId, state: "running", timestamp: 0, message: "", checks: { ready: healthRecheckFailure } };
  scenario.world.observe({ kind: "reports", nodeId, reports: [report] });
  expect(listBackendPorts()).toHaveLength(1);
});
