import { afterAll, beforeAll, expect, test } from "vitest";
import { realClock, realRandom } from "../../../base/io/real.ts";
import type { AccessRole } from "../../../model/cluster/access.ts";
import { createClusterRoutes, createLocalRoutes, loadCommandRoutes } from "../api.ts";
import { dockerRoutes } from "../test/docker-routes.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

/*
 * Calls every API route with every role. The expected roles are listed here a second time on purpose. Reading them from
 * the production role table would compare that table with itself.
 */

const expectedRoles: Readonly<Record<AccessRole, string>> = {
  view: `
    GET /_ping            HEAD /_ping              GET /version           GET /info             GET /events
    GET /system/df        GET /swarm
    GET /nodes            GET /nodes/{}
    GET /services         GET /services/{}         GET /services/{}/logs
    GET /tasks            GET /tasks/{}            GET /tasks/{}/logs
    GET /networks         GET /networks/           GET /networks/{}
    GET /secrets          GET /secrets/{}          GET /configs           GET /configs/{}
    GET /containers/json  GET /containers/{}/json  GET /containers/{}/top GET /containers/{}/logs GET /containers/{}/stats
    GET /images/json      GET /images/{}/json
    GET /volumes          GET /volumes/{}
    GET /plugins          GET /plugins/{}/json
    GET /skein/v1/usage/disks  GET /skein/v1/usage/nodes     GET /skein/v1/usage/tasks        GET /skein/v1/metrics
    GET /skein/v1/nodes/{}/usage  GET /skein/v1/services/{}/usage  GET /skein/v1/tasks/{}/usage
    GET /skein/v1/volumes GET /skein/v1/volumes/{}
    GET /skein/v1/ingress/ca
    GET /skein/v1/stacks/{}/logs  GET /skein/v1/services/{}/logs  GET /skein/v1/tasks/{}/logs  GET /skein/v1/tasks/{}/health
    GET /skein/v1/backups       GET /skein/v1/backups/targets  GET /skein/v1/backups/snapshots
    GET /skein/v1/backups/runs  GET /skein/v1/backups/runs/{}
    GET /skein/v1/images  GET /skein/v1/encryption
    GET /skein/v1/previews  GET /skein/v1/previews/{}
    GET /skein/v1/stacks/{}/status
    GET /skein/v1/stacks/{}/revisions  GET /skein/v1/stacks/{}/revisions/{}  GET /skein/v1/stacks/{}/revisions/{}/specs
    GET /skein/v1/status  GET /skein/v1/live       GET /skein/v1/access/whoami
    GET /skein/v1/services/{}/runs                 GET /skein/v1/services/{}/history
    GET /skein/v1/routes   GET /skein/v1/routes/inspect   GET /skein/v1/routes/pending
     GET /skein/v1/routes/traffic   GET /skein/v1/services/{}/access-log
    GET /skein/v1/services/{}/move                 GET /skein/v1/services/{}/operations
    GET /skein/v1/services/{}/failover             GET /skein/v1/standbys
    GET /skein/v1/standby-copies
    GET /skein/v1/services/{}/explain              GET /skein/v1/services/{}/rebalance`,
  deploy: `
    POST /skein/v1/volumes/{}/revert  POST /skein/v1/volumes/{}/preview
    POST /auth                      GET /distribution/{}/json
    POST /services/create           POST /services/{}/update        DELETE /services/{}
    POST /skein/v1/previews/{}  POST /skein/v1/previews/{}/restored  DELETE /skein/v1/previews/{}
    POST /skein/v1/stacks/{}/deploy  POST /skein/v1/stacks/{}/parts  POST /skein/v1/stacks/{}/rollback
    POST /skein/v1/stacks/{}/stop  POST /skein/v1/stacks/{}/start  POST /skein/v1/stacks/{}/restart
    GET /skein/v1/stacks/{}/compose  POST /skein/v1/stacks/{}/cleanup
    POST /skein/v1/stacks/{}/removal  POST /skein/v1/stacks/{}/failed-deploy
    POST /networks/create           DELETE /networks/{}
    POST /secrets/create            POST /secrets/{}/update         DELETE /secrets/{}
    POST /configs/create            POST /configs/{}/update         DELETE /configs/{}
    POST /containers/{}/exec        POST /exec/{}/start             POST /exec/{}/resize     GET /exec/{}/json
    HEAD /containers/{}/archive     GET /containers/{}/archive      PUT /containers/{}/archive
    GET /containers/{}/export       GET /containers/{}/changes      GET /images/{}/history
    POST /skein/v1/services/{}/backup    POST /skein/v1/services/{}/verify     POST /skein/v1/services/{}/restore
    POST /skein/v1/services/{}/recover   POST /skein/v1/backups/runs/{}/cancel  GET /skein/v1/backups/export
    POST /skein/v1/images  DELETE /skein/v1/images  POST /skein/v1/images/missing  POST /skein/v1/images/layers
    POST /skein/v1/services/{}/stop      POST /skein/v1/services/{}/start      POST /skein/v1/services/{}/restart
    POST /skein/v1/services/{}/move/preview  POST /skein/v1/services/{}/move      DELETE /skein/v1/services/{}/move
    POST /skein/v1/services/{}/failover
    POST /skein/v1/services/{}/promote   POST /skein/v1/services/{}/port-forward
    POST /skein/v1/services/{}/run   POST /skein/v1/runs/{}/attach   DELETE /skein/v1/runs/{}
    POST /skein/v1/services/{}/dismiss   GET /skein/v1/host-path  GET /skein/v1/services/{}/rollback
    POST /skein/v1/services/{}/rollback  POST /skein/v1/services/{}/rebalance`,
  admin: `
    POST /swarm/init       POST /swarm/join          POST /swarm/leave       POST /swarm/update
    GET /swarm/unlockkey   POST /swarm/unlock        POST /skein/v1/join-tokens
    POST /nodes/{}/update  DELETE /nodes/{}  GET /skein/v1/upgrade/rollback
    POST /networks/{}/connect  POST /networks/{}/disconnect  POST /networks/prune
    POST /containers/create    POST /containers/prune        DELETE /containers/{}
    POST /containers/{}/start  POST /containers/{}/stop      POST /containers/{}/restart  POST /containers/{}/kill
    POST /containers/{}/pause  POST /containers/{}/unpause   POST /containers/{}/update   POST /containers/{}/rename
    POST /containers/{}/wait   POST /containers/{}/resize    POST /containers/{}/attach   GET /containers/{}/attach/ws
    POST /images/create        POST /images/load             POST /images/prune           GET /images/search
    POST /images/{}/push       POST /images/{}/tag           DELETE /images/{}            GET /images/{}/get
    GET /images/get            POST /commit                  POST /build                  POST /build/prune
    GET /images/{}/attestations
    POST /session              POST /skein/v1/doctor
    POST /volumes/create       POST /volumes/prune           PUT /volumes/{}              DELETE /volumes/{}
    POST /plugins/pull         POST /plugins/create          GET /plugins/privileges      DELETE /plugins/{}
    POST /plugins/{}/enable    POST /plugins/{}/disable      POST /plugins/{}/upgrade     POST /plugins/{}/push
    POST /plugins/{}/set
    GET /skein/v1/containers/{}  GET /skein/v1/nodes/{}/logs
    GET /skein/v1/access       POST /skein/v1/access         DELETE /skein/v1/access/{}
    GET /skein/v1/oidc         POST /skein/v1/oidc           DELETE /skein/v1/oidc
    GET /skein/v1/alerts       POST /skein/v1/alerts         DELETE /skein/v1/alerts/{}
    POST /skein/v1/alerts/{}/test
    GET /skein/v1/ingress      POST /skein/v1/ingress
    GET /skein/v1/backup       POST /skein/v1/restore        POST /skein/v1/reconnect     POST /skein/v1/resume
    GET /skein/v1/rebuild      POST /skein/v1/rebuild
    GET /skein/v1/managers     POST /skein/v1/secrets/{}/restore  GET /skein/v1/removed-secrets
    POST /skein/v1/backups/targets     POST /skein/v1/backups/targets/{}/update
    DELETE /skein/v1/backups/targets/{}  POST /skein/v1/backups/targets/{}/prune   POST /skein/v1/services/{}/prune
    POST /skein/v1/backups/targets/{}/backup
    POST /skein/v1/volumes/{}/use  POST /skein/v1/volumes/{}/forget  DELETE /skein/v1/volumes/{}
    POST /skein/v1/nodes/{}/remove/preview  GET /skein/v1/volumes/{}/export  POST /skein/v1/volumes/{}/import
    DELETE /skein/v1/standby-copies/{}  POST /skein/v1/volumes/{}/reset
    GET /skein/v1/audit        GET /skein/v1/nodes/{}/outage`,
};

const ranks = { view: 0, deploy: 1, admin: 2 } as const;
const table = (Object.keys(expectedRoles) as AccessRole[]).flatMap((role) =>
  [...expectedRoles[role].matchAll(/([A-Z]+) (\S+)/g)].map(([route]) => ({ role, route })),
);

let endpoint: FakeEndpoint;
beforeAll(async () => {
  endpoint = await FakeEndpoint.start();
  const service = sample.service("s1", sample.spec("web"));
  endpoint.manager.put("task", sample.task("t1", service));
  endpoint.node.rows = endpoint.manager.view();
  // Make the fake engine label every object as the container of a swarm task.
  const Config = { Labels: { "com.docker.swarm.task.id": "t1" } };
  endpoint.engine.replyTo = () => ({ status: 200, value: { Id: "c1", ContainerID: "c1", Config } });
});
afterAll(() => endpoint.stop());

test("the role table lists every Skein and Docker route, and no other routes", async () => {
  const log = { warn: () => undefined, error: () => undefined };
  const skeinRoutes = [
    ...createLocalRoutes({ clock: realClock, log }),
    ...createClusterRoutes({ clock: realClock, random: realRandom }),
    ...(await loadCommandRoutes()),
  ]
    .filter((route) => !("isInternal" in route))
    .map(({ method, path }) => `${method} ${path.replace(/:\w+/g, "{}").replace("*", "{}/json")}`);
  const docker = dockerRoutes.map((route) => route.replace(/\{\w+\}/g, "{}"));
  expect(table.map(({ route }) => route).sort()).toEqual([...new Set([...skeinRoutes, ...docker])].sort());
});

test.each(table)("$route requires the $role role", async ({ role, route }) => {
  for (const callerRole of ["view", "deploy", "admin"] as const) {
    const isAllowed = ranks[callerRole] >= ranks[role];
    expect(await getMissingRole(callerRole, route), callerRole).toBe(
      isAllowed ? undefined : `requires the ${role} role`,
    );
  }
});

test.each([
  "GET /new",
  "POST /images/json",
  "OPTIONS /info",
  "GET /images/../containers/web/json",
  "GET /images/..%2fcontainers/web/json",
  "GET //plugins",
  "GET /plugins/%",
])("requires the admin role for an unknown route: %s", async (route) => {
  for (const callerRole of ["view", "deploy"] as const)
    expect(await getMissingRole(callerRole, route)).toBe("requires the admin role");
});

test.each([
  ["Traefik", "/_ping /version /services /networks /tasks /nodes/{} /containers/json /containers/{}/json /events"],
  ["Prometheus", "/_ping /services /networks /tasks /nodes /containers/json"],
  [
    "Dozzle",
    "/_ping /info /version /containers/json /containers/{}/json /containers/{}/logs /containers/{}/stats /events " +
      "/networks /volumes /services/{}",
  ],
])("requires only the view role for the routes that %s uses", async (_, paths) => {
  for (const path of paths.split(" ")) expect(await getMissingRole("view", `GET ${path}`)).toBeUndefined();
});

/**
 * Calls the route with this role. If access is denied, returns the required role from the error message. Returns
 * undefined for any other response.
 */
async function getMissingRole(role: AccessRole, route: string): Promise<string | undefined> {
  endpoint.caller = { name: "someone", role };
  const [method = "", path = ""] = route.split(" ");
  const requested = path.replaceAll("{}", "c1");
  const isChange = method === "POST" || method === "PUT";
  const headers = { "content-type": "application/json" };
  const reply = await endpoint.open(method, requested, isChange ? { headers, body: { Driver: "overlay" } } : {});
  if (reply.statusCode !== 403) {
    reply.destroy();
    return undefined;
  }
  // A HEAD response has no body that could contain the error message, so read the message from the equivalent GET
  // request.
  const parts: unknown[] = [];
  for await (const part of method === "HEAD" ? await endpoint.open("GET", requested) : reply) parts.push(part);
  return /requires the \w+ role/.exec(parts.join(""))?.[0];
}
