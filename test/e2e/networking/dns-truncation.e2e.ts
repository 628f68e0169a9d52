import { afterAll, expect, test } from "vitest";
import {
  docker,
  engine,
  eventually,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/*
 * The tests use a name that is so long that only 15 records fit in a 512-byte DNS response. Sixteen tasks are therefore
 * enough to get a truncated response.
 */

const alias = [63, 63, 63, 52].map((length) => "a".repeat(length)).join(".");

afterAll(async () => {
  await removeAllServices();
  await docker("m1", "network", "rm", "dns-size");
});

test("truncates a UDP response to the addresses that fit in one packet", async () => {
  await waitUntilHealthy();
  await docker("m1", "network", "create", "-d", "overlay", "dns-size");
  const options = `--network name=dns-size,alias=${alias} --endpoint-mode dnsrr --replicas 16 --stop-signal KILL`;
  await docker("m1", ..."service create -d --name many".split(" "), ...options.split(" "), "busybox", "sleep", "600");
  const [{ host, id } = { host: "", id: "" }] = await waitForContainers("many", 16);
  const seen = new Set<string>();
  let most = 0;
  await eventually("all 16 addresses", async () => {
    const output = await engine(host, "exec", id, "sh", "-c", `nslookup -type=a ${alias}. || true`);
    const addresses = output.match(/(?<=^Address: )10\.[\d.]+$/gm) ?? [];
    for (const address of addresses) seen.add(address);
    most = Math.max(most, addresses.length);
    return seen.size === 16 && addresses.length > 0;
  });
  expect(most).toBe(15);
});
