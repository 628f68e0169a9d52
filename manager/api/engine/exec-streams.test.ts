import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { dial } from "../test/dial.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { EngineRouter } from "./router.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.engine.replyTo = (path) =>
    path.endsWith("/json")
      ? { status: 200, value: { OpenStdout: true, Pid: path.includes("created") ? 0 : 42, ExitCode: 0 } }
      : undefined;
});
afterEach(() => endpoint.stop());

const headers = "Host: docker\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2";
const refusal = { status: 500, value: { message: expect.stringContaining("its output may be incomplete") } };

async function start(id: string) {
  const socket = await dial(endpoint.socketPath, `POST /v1.41/exec/${id}/start HTTP/1.1\r\n${headers}\r\n\r\n{}`);
  await socket.until("body:{};");
  return socket;
}

test("returns the exit code while the stream is open, and after its normal end", async () => {
  const socket = await start("e1");
  expect((await endpoint.get("/v1.41/exec/e1/json")).status).toBe(200);
  socket.end();
  await socket.until("after the end");
  expect(await endpoint.get("/v1.41/exec/e1/json")).toMatchObject({ status: 200, value: { ExitCode: 0 } });
});

/** Starts an exec, and makes its connection to the engine fail. */
async function startAndFail(error: Error) {
  const resolveTarget = EngineRouter.prototype.resolveTarget;
  const upstreams: Socket[] = [];
  const spy = vi.spyOn(EngineRouter.prototype, "resolveTarget");
  spy.mockImplementationOnce(async function (this: EngineRouter, ...args) {
    const target = await resolveTarget.apply(this, args);
    const open = () => upstreams[upstreams.push(connect(endpoint.engineSocket)) - 1];
    return { ...target, engine: { ...target.engine, connect: open } };
  });
  const client = connect({ path: endpoint.socketPath, allowHalfOpen: true });
  client.write(`POST /v1.41/exec/e1/start HTTP/1.1\r\n${headers}\r\n\r\n{}`);
  await once(client, "data");
  upstreams[0].destroy(error);
  await once(client, "end");
  return client;
}

test("withholds the exit code if the connection to the engine has failed", async () => {
  (await startAndFail(new Error("the leader is gone"))).destroy();
  expect(await endpoint.get("/v1.41/exec/e1/json")).toMatchObject(refusal);
});

test("discards the remaining input and returns the exit code if the command exits without reading it", async () => {
  const client = await startAndFail(Object.assign(new Error("write EPIPE"), { code: "EPIPE" }));
  await once(client.end(Buffer.alloc(4_000_000)), "close");
  expect((await endpoint.get("/v1.41/exec/e1/json")).status).toBe(200);
});

test("withholds the exit code of an exec that started before skeind, but not of a new exec", async () => {
  expect(await endpoint.get("/v1.41/exec/earlier/json")).toMatchObject(refusal);
  expect((await endpoint.get("/v1.41/exec/created/json")).status).toBe(200);
});
