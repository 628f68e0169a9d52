import { once } from "node:events";
import { request } from "node:http";
import { describe, expect, onTestFinished, test } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { BodyBudget } from "./body-budget.ts";

test("limits the total and each user's half, and grants a user's claims in order", () => {
  const budget = new BodyBudget(8);
  const granted: string[] = [];
  const claim = (user: string, bytes: number) => budget.claim({ user, bytes }, () => granted.push(`${user}${bytes}`));
  const [releaseA3, , , releaseB4] = [claim("a", 3), claim("a", 2), claim("a", 1), claim("b", 4), claim("c", 3)];
  claim("d", 4)();
  expect(granted).toEqual(["a3", "b4"]);
  releaseA3();
  expect(granted.slice(2)).toEqual(["a2", "a1"]);
  releaseB4();
  expect(granted.slice(4)).toEqual(["c3"]);
});

describe.each([{}, { "transfer-encoding": "chunked" }])("with the headers %j", (headers) => {
  const path = "/configs/create";
  const toConfig = (Name: string, bytes: number) => ({ Name, Data: "eA==", Padding: "x".repeat(bytes) });

  async function start(): Promise<FakeEndpoint> {
    const endpoint = await FakeEndpoint.start();
    onTestFinished(() => endpoint.stop());
    return endpoint;
  }

  /** Starts the largest request, and returns a function that cancels it. */
  async function stall({ socketPath }: FakeEndpoint): Promise<() => void> {
    const size = { "content-type": "application/json", "content-length": limits.requestBytesMax };
    const call = request({ socketPath, method: "POST", path, headers: size, agent: false });
    // A socket buffers much less, so the server has started to read the body.
    call.on("error", () => undefined).write(Buffer.alloc(4 * 1024 * 1024));
    await once(call, "drain");
    return () => void call.destroy();
  }

  test("delays a large request while its user's share is in use", async () => {
    const endpoint = await start();
    const [cancel] = await Promise.all([stall(endpoint), stall(endpoint)]);
    const delayed = endpoint.post(path, toConfig("delayed", 100_000), headers);
    expect((await endpoint.post(path, toConfig("small", 1), headers)).status).toBe(201);
    endpoint.caller = { name: "other", role: "admin" };
    expect((await endpoint.post(path, toConfig("other", 1_000_000), headers)).status).toBe(201);
    cancel();
    expect((await delayed).status).toBe(201);
    expect(endpoint.manager.commands).toMatchObject(["small", "other", "delayed"].map((Name) => ({ spec: { Name } })));
  });

  test("releases the bytes of each request that has ended", async () => {
    const endpoint = await start();
    const replies = ["a", "b", "c", "d", "e"].map((name) => endpoint.post(path, toConfig(name, 9_000_000), headers));
    expect((await Promise.all(replies)).map(({ status }) => status)).toEqual([201, 201, 201, 201, 201]);
  });

  test("rejects a body over the size limit", async () => {
    const endpoint = await start();
    expect((await endpoint.post(path, "x".repeat(limits.requestBytesMax + 1), headers)).status).toBe(413);
  });
});
