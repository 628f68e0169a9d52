import { afterEach, beforeEach, expect, test } from "vitest";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { TableName } from "../../../model/cluster/view.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { FakeEndpoint, type Reply } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.manager.put("service", sample.service("svconesvconesvconesvconesvc", sample.spec("web")));
  endpoint.manager.put("network", sample.network("netonenetonenetonenetonen", "shop"));
  endpoint.manager.put("node", sample.node("nodeone", "one"));
  endpoint.manager.put("secret", sample.secret("secone", "key"));
  endpoint.manager.put("config", sample.config("conone", "conf"));
  endpoint.manager.nextResult = () => result;
});
afterEach(() => endpoint.stop());

const result: CommandResult = { id: "idofwhatwasmade0000000000", warnings: ["careful", "slow"] };
const key = "0123456789abcdefghijkl";
const body = { Name: "web", TaskTemplate: { ContainerSpec: { Image: "busybox" } } };

/** Stores the result of the change, as the leader does when it commits the change. */
function storeResult(command: Command | undefined): void {
  const { id = "", digest = "" } = command?.key ?? {};
  endpoint.manager.put("keyedChange", { id, meta: { version: 1, createdAt: 0, updatedAt: 0 }, digest, result });
}

function change(
  line: string,
  sent: unknown,
  headers: Record<string, string> = { "idempotency-key": key },
): Promise<Reply> {
  const [method = "", path = ""] = line.split(" ");
  return endpoint.send(method, path, sent, { "content-type": "application/json", ...headers });
}

const changes: readonly (readonly [string, unknown?])[] = [
  ["POST /services/create", body],
  ["POST /services/web/update?version=7", body],
  ["DELETE /services/web"],
  ["POST /skein/v1/services/web/stop"],
  ["POST /skein/v1/services/web/start"],
  ["POST /skein/v1/services/web/restart"],
  ["POST /skein/v1/services/web/promote"],
  ["POST /skein/v1/services/web/dismiss"],
  ["POST /skein/v1/services/web/rebalance"],
  ["POST /skein/v1/services/web/move?node=one"],
  ["DELETE /skein/v1/services/web/move"],
  ["POST /skein/v1/services/web/rollback?to=1"],
  ["POST /skein/v1/services/web/backup"],
  ["POST /skein/v1/services/web/prune"],
  ["POST /skein/v1/backups/targets/offsite/backup"],
  ["POST /skein/v1/backups/targets/offsite/prune"],
  ["POST /skein/v1/alerts", { URL: "https://example.com/hook" }],
  ["POST /skein/v1/access", { Name: "ci", Role: "view", Credential: { Kind: "token", Digest: "a".repeat(64) } }],
  ["DELETE /skein/v1/backups/targets/offsite"],
  ["POST /networks/create", { Name: "back", Driver: "overlay" }],
  ["DELETE /networks/shop"],
  ["POST /nodes/one/update?version=7", { Role: "worker", Availability: "drain" }],
  ["DELETE /nodes/one?force=1"],
  ["POST /secrets/create", { Name: "a", Data: "eA==" }],
  ["POST /secrets/key/update?version=7", { Name: "key" }],
  ["DELETE /secrets/key"],
  ["POST /configs/create", { Name: "a", Data: "eA==" }],
  ["POST /configs/conf/update?version=7", { Name: "conf" }],
  ["DELETE /configs/conf"],
  ["POST /skein/v1/ingress", { AcmeEmail: "ops@example.com" }],
  ["POST /swarm/update?version=7&rotateWorkerToken=1", { Name: "default" }],
];

test.each(changes)("applies a change only once when its idempotency key is reused: %s", async (line, sent) => {
  const first = await change(line, sent);
  expect(first.status).toBeLessThan(300);
  expect(endpoint.manager.commands).toHaveLength(1);
  storeResult(endpoint.manager.commands[0]);
  // By the time of a retry, the target object may have been changed or removed.
  const tables: readonly TableName[] = ["service", "network", "node", "secret", "config"];
  for (const table of tables) endpoint.manager.tables[table].clear();
  const { headers: _, ...again } = await change(line, sent);
  expect(again).toEqual({ status: first.status, text: first.text, value: first.value });
  expect(endpoint.manager.commands).toHaveLength(1);
});

test("rejects a different request that reuses an idempotency key", async () => {
  await change("POST /services/create", body);
  storeResult(endpoint.manager.commands[0]);
  for (const [line, sent] of [
    ["POST /services/create", { ...body, Name: "other" }],
    ["DELETE /services/web", undefined],
  ] as const) {
    const reply = await change(line, sent);
    expect(reply).toMatchObject({
      status: 409,
      value: { message: expect.stringContaining("use a new key for each request") },
    });
  }
  expect(endpoint.manager.commands).toHaveLength(1);
});

test("rejects a guessable idempotency key", async () => {
  const headers = { "idempotency-key": "1" };
  const reply = await change("POST /services/create", body, headers);
  expect(reply).toMatchObject({ status: 400, value: { message: expect.stringContaining("invalid Idempotency-Key") } });
  expect((await endpoint.get("/services", headers)).status).toBe(200);
});

test("submits the command with no idempotency key when the client sends none", async () => {
  await change("POST /services/create", body, {});
  expect(endpoint.manager.commands[0]).not.toHaveProperty("key");
});

test("ignores a request digest sent by the client", async () => {
  const forged = { "idempotency-key": key, "skein-change-digest": "forged" };
  await change("POST /services/create", body, forged);
  expect(endpoint.manager.commands[0]?.key?.digest).toMatch(/^[\w-]{22}$/);
});

/** Makes the leader fail once with that error, and then work again. */
function failLeaderOnce(code: "NO_LEADER" | "OUTCOME_UNKNOWN"): void {
  endpoint.manager.nextResult = () => {
    endpoint.manager.nextResult = () => result;
    throw new SkeinError(code, {});
  };
}

test("retries a change on the next leader when the previous leader did not apply it", async () => {
  failLeaderOnce("NO_LEADER");
  expect((await change("POST /services/create", body, {})).status).toBe(201);
});

test("retries a change with an unknown outcome only if it has an idempotency key", async () => {
  failLeaderOnce("OUTCOME_UNKNOWN");
  expect((await change("POST /services/create", body)).status).toBe(201);
  failLeaderOnce("OUTCOME_UNKNOWN");
  const reply = await change("POST /services/create", body, {});
  expect(reply).toMatchObject({ status: 503, value: { message: expect.stringContaining("outcome unknown") } });
  expect(reply.headers["retry-after"]).toBeUndefined();
});

test("reports an unknown outcome when the leader's response to a forwarded change breaks off", async () => {
  async function* breakOff(): AsyncGenerator<Uint8Array> {
    yield Buffer.from("{");
    throw new Error("the connection was lost");
  }
  const forward = async () => ({ status: 201, headers: {}, body: breakOff() });
  endpoint.node.route = () => ({ kind: "follower", forward, rows: async () => undefined });
  const reply = await change("POST /services/create", body, {});
  expect(reply).toMatchObject({ status: 503, value: { message: expect.stringContaining("outcome unknown") } });
});

test("sends Retry-After when the client can safely retry", async () => {
  endpoint.node.route = () => {
    throw new SkeinError("NO_LEADER", {});
  };
  expect((await endpoint.get("/services")).headers["retry-after"]).toBe("1");
  endpoint.node.route = () => {
    throw new SkeinError("NOT_MANAGER", {});
  };
  expect((await endpoint.get("/services")).headers["retry-after"]).toBeUndefined();
});
