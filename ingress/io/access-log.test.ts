import type { RequestListener } from "node:http";
import { expect, test } from "vitest";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

test("keeps each request and its route in the access log across reloads", async () => {
  const { apply, get, proxy, getWorkerPid } = createProxy();
  const tasks = [await startTask("task")];
  const routes = [];
  const pids = new Set();
  const expected = [];
  for (const host of ["a.test", "b.test", "c.test"]) {
    // The new route takes over the backend name of the previous route.
    routes.unshift(createRoute(host, tasks, { isSticky: true }));
    await apply(routes);
    pids.add(getWorkerPid());
    await get(`http://${host}/`);
    expected.push({ routeId: host, url: `${host}/` });
    await expect.poll(() => proxy.getAccessLog()).toMatchObject(expected);
  }
  expect(pids.size).toBe(3);
});

test("logs the cause of each failure", async () => {
  const { apply, get, proxy } = createProxy();
  const cases: readonly (readonly [RequestListener | undefined, number, string | undefined])[] = [
    [(_, response) => response.writeHead(500).end(), 500, undefined],
    [(_, response) => response.writeHead(502).end(), 502, "the application sent this status"],
    [({ socket }) => socket.destroy(), 502, "the task closed the connection without a response"],
    [({ socket }) => socket.end("SSH-2.0\r\n\r\n"), 502, "the task sent an invalid HTTP response"],
    [undefined, 503, "no task is ready"],
  ];
  const routes = cases.map(async ([handler], index) =>
    createRoute(`${index}.test`, handler ? [await startTask("task", handler)] : []),
  );
  await apply(await Promise.all(routes));
  for (const [index, [, status, cause]] of cases.entries()) {
    await get(`http://${index}.test/`);
    const readLog = async () => (await proxy.getAccessLog()).filter(({ routeId }) => routeId === `${index}.test`);
    const describe = async () => [...new Set((await readLog()).map((entry) => `${entry.status} ${entry.cause}`))];
    await expect.poll(describe).toEqual([`${status} ${cause}`]);
  }
});

test("names no task if a request has waited in vain for the only replica", async () => {
  const { apply, get, proxy } = createProxy();
  await apply([createRoute("shop.test", [], { replicas: 1 })]);
  expect((await get("http://shop.test/")).status).toBe(503);
  await expect.poll(() => proxy.getAccessLog()).toMatchObject([{ taskAddress: undefined, cause: "no task is ready" }]);
});
