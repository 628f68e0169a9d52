import { once } from "node:events";
import { createServer as createHttp2Server } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { findFrozenTasks } from "./frozen-node.ts";
import { createProxy, createRoute, nextLoopbackAddress, startTask } from "./test/harness.ts";

const short = { proxyMs: 20, tasksMs: 200 };
const long = { proxyMs: 60_000, tasksMs: 60_000 };
const startSilentTask = () => startTask("", () => undefined);
const getClosedPort = () => ({ address: nextLoopbackAddress(), port: 1 });

test("finds the silent tasks of a node whose proxy is silent or not running", async () => {
  const tasks = [await startSilentTask(), await startSilentTask()];
  expect(await findFrozenTasks(await startSilentTask(), tasks, short)).toEqual(tasks);
  expect(await findFrozenTasks(getClosedPort(), tasks, short)).toEqual(tasks);
});

test("does not probe the tasks if the node's proxy responds", async () => {
  const { apply, address, options } = createProxy();
  const task = await startSilentTask();
  let connections = 0;
  await apply([createRoute("shop.test", [])]);
  task.server.on("connection", () => (connections += 1));
  expect(await findFrozenTasks({ address, port: options.httpPort }, [task], long)).toEqual([]);
  expect(connections).toBe(0);
});

test("spares a task that responds, speaks only HTTP/2, closes the connection or has closed its port", async () => {
  const [server, address] = [createHttp2Server(), nextLoopbackAddress()];
  await once(server.listen(0, address), "listening");
  onTestFinished(() => void server.close());
  const closing = await startTask("", ({ socket }) => socket.resetAndDestroy());
  for (const task of [await startTask(""), { address, port: server.address().port }, closing, getClosedPort()])
    expect(await findFrozenTasks(getClosedPort(), [task], long)).toEqual([]);
});

test("spares a busy task if another task on its node responds", async () => {
  const tasks = [await startSilentTask(), await startTask("")];
  expect(await findFrozenTasks(getClosedPort(), tasks, long)).toEqual([]);
});
