import { expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { createClusterRoutes, loadCommandRoutes } from "../../../manager/api/api.ts";
import { type Call, readBody } from "../../../manager/api/call.ts";
import { createMatcher } from "../../../manager/api/http/match-route.ts";
import { FakeEngine } from "../../../manager/api/test/fake-engine.ts";
import { Manager } from "../../../manager/io/manager.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";

/*
 * Tests that a follower returns the same responses as the leader, although the follower serves most reads from its own
 * store.
 */

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});

const routes = [
  ...createClusterRoutes({ clock: realClock, random: realRandom }),
  ...(await loadCommandRoutes()),
].filter(({ method, isInternal }) => method === "GET" && isInternal !== true);
const matchRoute = createMatcher(routes);

/** An example request path for each route, using the IDs of the test objects. */
const examples: Readonly<Record<string, (objects: TestObjects) => readonly string[]>> = {
  "/swarm": () => ["/swarm"],
  "/swarm/unlockkey": () => ["/swarm/unlockkey"],
  "/info": () => ["/info"],
  "/skein/v1/status": () => ["/skein/v1/status"],
  "/skein/v1/audit": () => ["/skein/v1/audit", "/skein/v1/audit?since=1&by=root"],
  "/skein/v1/access": () => ["/skein/v1/access"],
  "/skein/v1/oidc": () => ["/skein/v1/oidc"],
  "/skein/v1/alerts": () => ["/skein/v1/alerts"],
  "/skein/v1/ingress": () => ["/skein/v1/ingress"],
  "/skein/v1/ingress/ca": () => ["/skein/v1/ingress/ca"],
  "/skein/v1/routes": () => ["/skein/v1/routes"],
  "/skein/v1/routes/inspect": () => ["/skein/v1/routes/inspect?url=http://shop.test", "/skein/v1/routes/inspect"],
  "/skein/v1/routes/pending": () => ["/skein/v1/routes/pending"],
  "/skein/v1/routes/traffic": () => ["/skein/v1/routes/traffic"],
  // This route has no example request, because the services in this test have no HTTP routes.
  "/skein/v1/services/:id/access-log": () => [],
  "/nodes": () => ["/nodes", `/nodes?filters=${filter({ role: ["manager"] })}`],
  "/nodes/:id": ({ node }) => [`/nodes/${node}`, "/nodes/nobody"],
  "/skein/v1/nodes/:id/outage": ({ node }) => [`/skein/v1/nodes/${node}/outage`],
  "/services": () => ["/services", "/services?status=true"],
  "/services/:id": ({ service, same }) => [
    `/services/${service}`,
    `/services/${service}?insertDefaults=true`,
    `/services/${same}`,
    "/services/none",
  ],
  "/services/:id/logs": ({ service }) => [`/services/${service}/logs?stdout=true`],
  "/skein/v1/services/:id/runs": ({ service }) => [`/skein/v1/services/${service}/runs`],
  "/skein/v1/services/:id/history": ({ service }) => [`/skein/v1/services/${service}/history`],
  "/skein/v1/services/:id/operations": ({ service }) => [`/skein/v1/services/${service}/operations`],
  "/skein/v1/services/:id/rollback": ({ service }) => [`/skein/v1/services/${service}/rollback`],
  "/skein/v1/services/:id/move": () => [],
  "/skein/v1/services/:id/rebalance": ({ service }) => [`/skein/v1/services/${service}/rebalance`],
  "/skein/v1/services/:id/explain": ({ service }) => [`/skein/v1/services/${service}/explain`],
  "/tasks": () => ["/tasks", `/tasks?filters=${filter({ "_up-to-date": ["true"] })}`],
  "/tasks/:id": ({ task }) => [`/tasks/${task}`],
  "/tasks/:id/logs": ({ task }) => [`/tasks/${task}/logs?stdout=true`],
  "/skein/v1/containers/:id": ({ container }) => [`/skein/v1/containers/${container}`],
  "/networks": () => ["/networks"],
  "/networks/:id": ({ network }) => [`/networks/${network}`, `/networks/${network}?verbose=true`],
  "/skein/v1/removed-secrets": () => ["/skein/v1/removed-secrets"],
  "/secrets": () => ["/secrets"],
  "/secrets/:id": ({ secret }) => [`/secrets/${secret}`],
  // This route has no example request, because resource usage would change between the leader's response and the
  // follower's response.
  "/skein/v1/usage/disks": () => [],
  "/skein/v1/usage/nodes": () => [],
  "/skein/v1/usage/tasks": () => [],
  "/skein/v1/nodes/:id/usage": () => [],
  "/skein/v1/services/:id/usage": () => [],
  "/skein/v1/tasks/:id/usage": () => [],
  "/skein/v1/encryption": () => ["/skein/v1/encryption"],
  "/skein/v1/images": () => ["/skein/v1/images", "/skein/v1/images?stack=shop"],
  "/skein/v1/volumes": () => ["/skein/v1/volumes"],
  "/skein/v1/backup": () => [],
  "/skein/v1/backups": () => ["/skein/v1/backups"],
  "/skein/v1/backups/targets": () => ["/skein/v1/backups/targets"],
  "/skein/v1/backups/runs": () => ["/skein/v1/backups/runs"],
  "/skein/v1/backups/runs/:id": () => ["/skein/v1/backups/runs/none"],
  "/skein/v1/rebuild": () => ["/skein/v1/rebuild"],
  "/skein/v1/backups/snapshots": () => [],
  "/skein/v1/backups/export": () => [],
  "/skein/v1/volumes/:id": () => [],
  "/skein/v1/volumes/:id/export": () => [],
  "/skein/v1/standbys": () => ["/skein/v1/standbys"],
  "/skein/v1/standby-copies": () => ["/skein/v1/standby-copies"],
  "/skein/v1/services/:id/failover": () => [],
  "/skein/v1/services/:id/logs": () => [],
  "/skein/v1/previews": () => ["/skein/v1/previews"],
  "/skein/v1/previews/:id": () => ["/skein/v1/previews/shop--pr1"],
  "/skein/v1/stacks/:id/compose": () => [],
  "/skein/v1/stacks/:id/logs": () => [],
  "/skein/v1/stacks/:id/revisions": () => ["/skein/v1/stacks/shop/revisions"],
  "/skein/v1/stacks/:id/revisions/:number": () => [],
  "/skein/v1/stacks/:id/revisions/:number/specs": () => [],
  "/skein/v1/stacks/:id/status": () => [],
  "/skein/v1/tasks/:id/logs": () => [],
  "/skein/v1/tasks/:id/health": () => [],
  "/skein/v1/nodes/:id/logs": () => [],
  "/configs": () => ["/configs"],
  "/configs/:id": ({ config }) => [`/configs/${config}`],
  "/events": () => [`/events?since=1&until=${Math.floor(realClock.now() / 1000)}`],
};

/**
 * Only the leader serves these routes, because they need its in-memory state, query other nodes, or are expensive to
 * compute.
 */
const leaderOnly = [
  "/events",
  "/services/:id/logs",
  "/skein/v1/backup",
  "/skein/v1/backups/export",
  "/skein/v1/backups/snapshots",
  "/skein/v1/nodes/:id/logs",
  "/skein/v1/nodes/:id/outage",
  "/skein/v1/nodes/:id/usage",
  "/skein/v1/routes/pending",
  "/skein/v1/routes/traffic",
  "/skein/v1/services/:id/access-log",
  "/skein/v1/services/:id/explain",
  "/skein/v1/services/:id/failover",
  "/skein/v1/services/:id/logs",
  "/skein/v1/services/:id/move",
  "/skein/v1/services/:id/rebalance",
  "/skein/v1/services/:id/rollback",
  "/skein/v1/services/:id/usage",
  "/skein/v1/stacks/:id/compose",
  "/skein/v1/stacks/:id/logs",
  "/skein/v1/stacks/:id/revisions",
  "/skein/v1/stacks/:id/revisions/:number",
  "/skein/v1/stacks/:id/revisions/:number/specs",
  "/skein/v1/stacks/:id/status",
  "/skein/v1/standby-copies",
  "/skein/v1/standbys",
  "/skein/v1/tasks/:id/health",
  "/skein/v1/tasks/:id/logs",
  "/skein/v1/tasks/:id/usage",
  "/skein/v1/usage/disks",
  "/skein/v1/usage/nodes",
  "/skein/v1/usage/tasks",
  "/skein/v1/volumes",
  "/skein/v1/volumes/:id",
  "/skein/v1/volumes/:id/export",
  "/tasks/:id/logs",
];

test("forwards only the `leaderOnly` routes to the leader", () => {
  expect(Object.keys(examples).sort()).toEqual(routes.map(({ path }) => path).sort());
  const others = routes.filter(({ read }) => read === undefined);
  expect(others.map(({ path }) => path).sort()).toEqual(leaderOnly);
});

test("returns the same responses from a follower as from the leader", async () => {
  const testNodes = await threeManagers();
  const leader = await until("a leader", async () => testNodes.find(({ node }) => node.isLeader));
  const objects = await createTestObjects(leader);
  for (const path of Object.values(examples).flatMap((of) => of(objects))) {
    const leaderResponse = await getResponse(leader, path);
    expect([200, "NOT_FOUND", "BAD_REQUEST"], `${path}: ${leaderResponse.text}`).toContain(
      leaderResponse.status ?? leaderResponse.code,
    );
    for (const follower of testNodes.filter((testNode) => testNode !== leader)) {
      expect(await getResponse(follower, path), path).toEqual(leaderResponse);
    }
  }
  // Repeat the check over the API socket. Use a service whose previous spec is stored only on the leader.
  const responses = await Promise.all(testNodes.map(({ request }) => request("GET", `/services/${objects.same}`)));
  for (const { body } of responses) expect(body.PreviousSpec).toEqual(body.Spec);
});

test("makes an acknowledged write visible to the next read on every manager", async () => {
  const testNodes = await threeManagers();
  for (let at = 0; at < 30; at += 1) {
    const objects = await testNodes[at % 3]?.request("POST", "/secrets/create", { Name: `s${at}`, Data: "YQ==" });
    const requests = await Promise.all(testNodes.map(({ request }) => request("GET", `/secrets/${objects?.body.ID}`)));
    expect(requests.map(({ body }) => body.Spec?.Name)).toEqual([`s${at}`, `s${at}`, `s${at}`]);
  }
});

test("forwards reads to the leader when the read index request fails", async () => {
  const testNodes = await threeManagers();
  const failure = new SkeinError("UNAVAILABLE", { reason: "no read index" });
  const requests = vi.spyOn(Manager.prototype, "readPoint").mockRejectedValue(failure);
  try {
    const follower = assertPresent(
      await until("a follower", async () => testNodes.find(({ node }) => !node.isLeader)),
      "it",
    );
    for (let at = 0; at < 3; at += 1) expect((await follower.request("GET", "/nodes")).body).toHaveLength(3);
    expect(requests).toHaveBeenCalledTimes(3);
  } finally {
    requests.mockRestore();
  }
});

interface TestObjects {
  readonly [noun: string]: string;
}

function filter(value: object): string {
  return encodeURIComponent(JSON.stringify(value));
}

async function threeManagers(): Promise<TestNode[]> {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { JoinTokens } = (await first.request("GET", "/swarm")).body;
  const testNodes = [first];
  for (const name of ["m2", "m3"]) {
    const testNode = await cluster.start(name);
    await testNode.request("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens.Manager });
    testNodes.push(testNode);
  }
  await until("all nodes to be ready", async () => {
    const { body } = await first.request("GET", "/nodes");
    return body.length === 3 && body.every(({ Status }) => Status.State === "ready");
  });
  return testNodes;
}

/** Creates one object of each readable type, and waits until the cluster state is stable. */
async function createTestObjects({ request, engineSocket }: TestNode): Promise<TestObjects> {
  const engine = new FakeEngine();
  await engine.listen(engineSocket);
  const make = async (path: string, body: object): Promise<string> => {
    const reply = await request("POST", path, body);
    expect(reply.status, JSON.stringify(reply.body)).toBe(201);
    return reply.body.ID ?? reply.body.Id;
  };
  const network = await make("/networks/create", { Name: "net", Driver: "overlay", Attachable: true });
  await engine.close();
  const secret = await make("/secrets/create", { Name: "secret", Data: "YQ==" });
  const config = await make("/configs/create", { Name: "config", Data: "YQ==" });
  const spec = (Name: string, Replicas: number) => ({
    Name,
    TaskTemplate: { ContainerSpec: { Image: "busybox" }, Networks: [{ Target: network }] },
    Mode: { Replicated: { Replicas } },
  });
  const service = await make("/services/create", spec("web", 2));
  const same = await make("/services/create", spec("same", 1));
  const { body } = await request("GET", `/services/${same}`);
  await request("POST", `/services/${same}/update?version=${body.Version.Index}`, spec("same", 1));
  expect((await request("GET", `/services/${same}`)).body).toHaveProperty("PreviousSpec");
  const tasks = await until("tasks to run", async () => {
    const rows = (await request("GET", "/tasks")).body;
    return rows.length === 3 && rows.every(({ Status }) => Status.State === "running") && rows;
  });
  const [{ ID: task, NodeID: node, Status }] = tasks;
  return { network, secret, config, service, same, task, node, container: Status.ContainerStatus.ContainerID };
}

/** Returns the manager's response, without the fields that come from the manager's own node or engine. */
async function getResponse({ node }: TestNode, url: string): Promise<object> {
  const { signal } = new AbortController();
  const [path = "", query = ""] = url.split("?");
  const { route, params } = assertPresent(matchRoute("GET", path), "a route");
  const call: Call = {
    ...{ method: "GET", url, path, params, query: new URLSearchParams(query), headers: {} },
    ...{ body: new Uint8Array(), minor: 50, caller: { name: "root", role: "admin" }, signal },
  };
  const access = await node.access(signal);
  const forwarded = () => access.forward({ method: "GET", path: url, headers: {}, body: call.body }, signal);
  const own = async () => {
    const rows = assertPresent(await access.rows(signal), "rows that are up to date");
    return await route
      .read(rows, call)
      .catch((error) => (error.code === "NO_LEADER" ? forwarded() : Promise.reject(error)));
  };
  const response =
    access.kind === "leader" ? route.handle(access.manager, call) : route.read === undefined ? forwarded() : own();
  try {
    const { status, headers, body } = await response;
    return { status, headers, text: (await readBody({ status, headers, body })).toString() };
  } catch (error) {
    return { code: error.code, text: error.message };
  }
}
