import { describe, expect, test } from "vitest";
import type { Command } from "../../../model/cluster/command.ts";
import { listRevisions } from "../../../model/service/revision.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { convertEvent } from "../../api/convert/event.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";

const author = { by: "alice", askedFrom: "10.0.0.7" };
const create: Command = { kind: "createService", spec: serviceSpec("shop_web", ["image=web:1"]), ...author };

function update(harness: TestLeader, args: readonly string[], more: Partial<Command> = author): Command {
  const { id, spec, meta } = serviceIn(harness);
  const requested = {
    version: meta.version,
    spec: serviceSpec("", args, spec),
    registryAuthFrom: "spec",
    rollback: false,
  };
  return { kind: "updateService", id, ...requested, ...more } as Command;
}

function serviceIn({ state }: TestLeader) {
  const service = state.serviceByName("shop_web");
  if (service === undefined) throw new Error("there is no such service");
  return service;
}

const audited = ({ state }: TestLeader) => [...state.auditBatches()].flatMap(({ changes }) => changes);
const listed = (harness: TestLeader) =>
  audited(harness).map(({ asked: requested, details }) => `${requested}: ${details}`);

test("records the author, source address and command of a change", () => {
  const harness = new TestLeader();
  const { changes } = harness.mustRun(create);
  expect(audited(harness)).toMatchObject([
    { by: "alice", from: "10.0.0.7", asked: "service create shop_web", details: "image web:1" },
  ]);
  // Check that the audit record and the change are in the same Raft entry.
  expect(changes.map(({ change }) => change.table)).toEqual(expect.arrayContaining(["service", "audit"]));
});

test("does not record environment variable values or the contents of secrets and configs", () => {
  const harness = new TestLeader();
  harness.mustRun(create);
  harness.mustRun(update(harness, ["env=TOKEN=hush,MODE=hush"]));
  const spec = { Name: "key", Labels: {}, Data: "aHVzaA==" };
  harness.mustRun({ kind: "createSecret", spec, ...author });
  harness.mustRun({ kind: "createConfig", spec, ...author });
  expect(listed(harness).slice(1)).toEqual([
    "service update shop_web: env MODE TOKEN",
    "secret create key: ",
    "config create key: ",
  ]);
  expect(JSON.stringify(audited(harness))).not.toMatch(/hush|aHVzaA/);
});

test('names an audit entry after the command\'s effect, such as "service start"', () => {
  const harness = new TestLeader();
  harness.mustRun(create);
  const { id } = serviceIn(harness);
  harness.mustRun(update(harness, ["image=web:2", "replicas=3"]));
  harness.mustRun(update(harness, [], { ...author, rollback: true } as Partial<Command>));
  harness.mustRun({ kind: "stopService", id, stopped: true, ...author });
  harness.mustRun({ kind: "stopService", id, stopped: false, ...author });
  harness.mustRun({ kind: "rollBackService", id, revision: 2, ...author });
  harness.mustRun({ kind: "removeService", id, ...author });
  const node = harness.state.node(asId("m1"));
  const cluster = harness.state.cluster();
  if (node === undefined || cluster === undefined) throw new Error("the world has a node");
  const drained = { ...node.spec, Availability: "drain", Labels: { a: "b" } } as const;
  harness.mustRun({ kind: "updateNode", id: node.id, version: node.meta.version, spec: drained, ...author });
  const settings = { ...cluster.spec, Dispatcher: { HeartbeatPeriod: 2e9 } };
  const tokens = { newTokens: { worker: "SWMTKN-hush" } };
  harness.mustRun({ kind: "updateCluster", version: cluster.meta.version, spec: settings, ...tokens, ...author });
  const grant = { name: "ci", role: "deploy", stacks: ["shop"], credential: { kind: "token", digest: "00" } } as const;
  harness.mustRun({ kind: "putGrant", grant, ...author });
  expect(listed(harness).slice(1)).toEqual([
    "service update shop_web: image web:1 → web:2, replicas 1 → 3",
    "service rollback shop_web: image web:2 → web:1, replicas 3 → 1",
    "service stop shop_web: ",
    "service start shop_web: ",
    "service rollback shop_web: to revision 2",
    "service rm shop_web: ",
    "node update m1: availability active → drain, labels",
    "swarm update default: heartbeat, worker token",
    "access grant ci: role deploy, stacks shop",
  ]);
});

test("records which encryption setting changed", () => {
  const harness = new TestLeader();
  for (const Labels of [{ "skein.encryption-port": "5000" }, { "skein.encrypt": "false", team: "a" }, { team: "b" }]) {
    const cluster = harness.state.cluster();
    if (cluster === undefined) throw new Error("the world has a cluster");
    harness.mustRun({
      kind: "updateCluster",
      version: cluster.meta.version,
      spec: { ...cluster.spec, Labels },
      by: "alice",
    });
  }
  expect(listed(harness)).toEqual([
    "swarm update default: skein.encryption-port=5000",
    "swarm update default: labels, skein.encrypt=false",
    "swarm update default: labels",
  ]);
});

test("does not record no-op commands, internal commands or idempotent retries", () => {
  const harness = new TestLeader();
  const keyed = { ...create, key: { id: "k", digest: "d" } };
  harness.turn([keyed, keyed]);
  harness.mustRun(keyed);
  harness.mustRun(update(harness, []));
  harness.mustRun(update(harness, ["image=web:2"], {}));
  expect(listed(harness)).toEqual(["service create shop_web: image web:1"]);
});

describe("events", () => {
  const eventsOf = (harness: TestLeader, ...commands: readonly Command[]): readonly string[] => {
    const { changes, results } = harness.turn(commands);
    expect(results.filter((result) => result instanceof SkeinError)).toEqual([]);
    return changes
      .flatMap((change) => convertEvent(change) ?? [])
      .map(({ Type, Action, Actor }) => `${Type} ${Action} ${Actor.Attributes["name"]} by ${Actor.Attributes["by"]}`);
  };

  test("includes the author's name in events, even for removals", () => {
    const harness = new TestLeader();
    expect(eventsOf(harness, create)).toEqual(["service create shop_web by alice"]);
    expect(eventsOf(harness, update(harness, ["image=web:2"], { by: "bob" }))).toEqual([
      "service update shop_web by bob",
    ]);
    const removed = { kind: "removeService", id: serviceIn(harness).id, by: "carol" } as const;
    expect(eventsOf(harness, removed)).toEqual(["service remove shop_web by carol"]);
    const network = { kind: "createNetwork", spec: networkSpec("net", []), by: "dave" } as const;
    expect(eventsOf(harness, network)).toEqual(["network create net by dave"]);
  });

  test("omits the author from events when managers or nodes made the change", () => {
    const harness = new TestLeader();
    harness.mustRun(create);
    expect(eventsOf(harness, update(harness, ["image=web:2"], {}))).toEqual(["service update shop_web by undefined"]);
    const message = "heartbeat failure";
    const { changes } = harness.observe({ kind: "nodeStatus", nodeId: asId("m1"), state: "down", message });
    expect(changes.flatMap(({ by }) => by ?? [])).toEqual([]);
  });

  test("emits events for changes to settings and grants, including the replacement of a grant", () => {
    const harness = new TestLeader();
    const grant = { name: "ci", role: "view", credential: { kind: "token", digest: "00" } } as const;
    expect(eventsOf(harness, { kind: "putGrant", grant, by: "alice" })).toEqual(["grant create ci by alice"]);
    expect(eventsOf(harness, { kind: "putGrant", grant, by: "bob" }).toSorted()).toEqual([
      "grant create ci by bob",
      "grant remove ci by bob",
    ]);
    const cluster = harness.state.cluster();
    if (cluster === undefined) throw new Error("the world has a cluster");
    const spec = { ...cluster.spec, Labels: { a: "b" } };
    const settings: Command = { kind: "updateCluster", version: cluster.meta.version, spec, by: "alice" };
    expect(eventsOf(harness, settings)).toEqual(["swarm update default by alice"]);
  });
});

test("keeps a revision's original author when the service is rolled back to that revision", () => {
  const harness = new TestLeader();
  harness.mustRun(create);
  harness.mustRun(update(harness, ["image=web:2"], { by: "bob" }));
  harness.mustRun(update(harness, ["image=web:3"], {}));
  harness.mustRun({ kind: "rollBackService", id: serviceIn(harness).id, revision: 1, by: "carol" });
  expect(listRevisions(serviceIn(harness)).map(({ number, by }) => [number, by])).toEqual([
    [1, "alice"],
    [2, "bob"],
    [3, undefined],
  ]);
});

test("does not let one user's denied requests evict other entries", () => {
  const harness = new TestLeader();
  harness.mustRun(create);
  const refused = (by: string, count: number): Command => ({
    kind: "noteRefusedRequests",
    requests: Array.from({ length: count }, (_, at) => ({ by, asked: `DELETE /nodes/${at}`, reason: "no", count: 1 })),
  });
  harness.mustRun(refused("bob", 1));
  harness.mustRun(refused("carol", 2_000));
  const lines = (name: string): number => audited(harness).filter(({ by }) => by === name).length;
  expect(["alice", "bob", "carol"].map(lines)).toEqual([1, 1, 199]);
});

test("copies a bounded number of records for each change of a large planning cycle", () => {
  const harness = new TestLeader();
  const names = Array.from({ length: 2_500 }, (_, index) => `c${index}`);
  harness.turn(names.map((Name) => ({ kind: "createConfig", spec: { Name, Labels: {}, Data: "eA==" }, ...author })));
  expect([...harness.state.auditBatches()].map(({ changes }) => changes.length)).toEqual([1_000, 1_000, 500]);
  expect(audited(harness).map(({ asked }) => asked)).toEqual(names.map((name) => `config create ${name}`));
});
