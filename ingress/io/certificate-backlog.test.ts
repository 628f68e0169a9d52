import { expect, test } from "vitest";
import type { ProxyCertificate } from "../proxy-state.ts";
import { certificateBatchSize } from "./proxy.ts";
import { sendCommand } from "./runtime-api.ts";
import { createCertificate, createProxy, createRoute, startTask } from "./test/harness.ts";

test("applies another service's route and certificate before one service's backlog of certificates", async () => {
  const harness = createProxy();
  const tasks = [await startTask("web")];
  const { pem } = createCertificate("*.big.test", "small.test");
  const hosts = Array.from({ length: 3 * certificateBatchSize }, (_, index) => `s${index}.big.test`);
  const backlog = hosts.map((host) => ({ host, pem, owner: "big" }));
  const small = { host: "small.test", pem, owner: "small" };
  const routes = [
    createRoute("big.test", tasks, { hosts, isHttps: true }),
    createRoute("small.test", tasks, { isHttps: true }),
  ];
  /** Returns the number of certificates that HAProxy has afterwards. */
  const apply = async (certificates: readonly ProxyCertificate[], isSuperseded: boolean): Promise<number> => {
    await harness.proxy.apply({ routes, certificates, trustedProxies: [] }, () => isSuperseded);
    const list = await sendCommand(`${harness.options.directory}/run/runtime.sock`, "show ssl cert");
    return list.match(/\.pem$/gm)?.length ?? 0;
  };
  await harness.apply(routes.slice(0, 1));
  const worker = harness.getWorkerPid();

  expect(await apply([...backlog, small], true)).toBe(certificateBatchSize);
  expect((await harness.get("https://small.test/", { ca: pem })).status).toBe(200);
  expect(await apply([...backlog, small], false)).toBe(backlog.length + 1);
  expect((await harness.get(`https://${hosts.at(-1)}/`, { ca: pem })).status).toBe(200);
  expect(await apply([small], true)).toBe(backlog.length + 1 - certificateBatchSize);
  expect(await apply([small], false)).toBe(1);
  expect([harness.getWorkerPid(), harness.warnings]).toEqual([worker, []]);
});
