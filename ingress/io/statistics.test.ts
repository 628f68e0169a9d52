import type { RequestListener } from "node:http";
import { expect, test } from "vitest";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

test.each(["GET", "POST"])("counts and ends each failed %s request", async (method) => {
  const { apply, get, proxy } = createProxy();
  const cases: readonly (readonly [RequestListener, number])[] = [
    [(_, response) => response.writeHead(500).end(), 500],
    [({ socket }) => socket.destroy(), 502],
    [({ socket }) => socket.end("SSH-2.0\r\n\r\n"), 502],
  ];
  const routes = cases.map(async ([handler], index) =>
    createRoute(`${index}.test`, [await startTask("task", handler)]),
  );
  await apply(await Promise.all(routes));
  for (const [index, [, status]] of cases.entries())
    for (const _ of [1, 2]) expect((await get(`http://${index}.test/`, { method })).status).toBe(status);
  await expect
    .poll(async () => [...(await proxy.getStatistics()).values()], { timeout: 10_000 })
    .toMatchObject(cases.map(() => ({ requests: 2, responses5xx: 2 })));
  // An open request would hold a file descriptor, and delay every drain of its task.
  await expect.poll(() => proxy.listBusyAddresses(), { timeout: 10_000 }).toEqual(new Set());
});
