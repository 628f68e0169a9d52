import { expect, test } from "vitest";
import type { ProxyState } from "../proxy-state.ts";
import { createProxy, createRoute, type ProxyHarness } from "./test/harness.ts";

const leaseDurations = { shortMs: 600_000, longMs: 600_000, probeIntervalMs: 50 };
const routes = [createRoute("a.test", [])];
const poll = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 20_000 });
const check = async ({ get }: ProxyHarness, query = ""): Promise<string> => {
  const { status, body } = await get(`http://a.test/.well-known/skein/health${query}`);
  return `${status} ${body.trim()}`;
};

async function startPair(rest: Partial<ProxyState> = {}): Promise<readonly [ProxyHarness, ProxyHarness]> {
  const [node, witness] = [createProxy({ leaseDurations }), createProxy({ leaseDurations })];
  await witness.apply(routes, rest);
  await node.apply(routes, { ...rest, trustedProxies: [], witnesses: [witness.address] });
  return [node, witness];
}

test("fails the health check without a lease only while a witness can serve", async () => {
  const [node, witness] = await startPair();
  expect([await check(node), await check(witness, "?current")]).toEqual(["200 ok", "200 ok"]);
  await witness.proxy.renewLease();
  await poll(() => check(node)).toBe("503 out of service");
  for (const fault of [{ isOutOfService: true }, { isCutOff: true }]) {
    await witness.apply(routes, fault);
    await poll(() => check(node)).toBe("200 ok");
    await witness.apply(routes);
    await poll(() => check(node)).toBe("503 out of service");
  }
  await witness.proxy.remove();
  await poll(() => check(node)).toBe("200 ok");
});

test("returns to the rotation with the next renewal", async () => {
  const [node, witness] = await startPair();
  await witness.proxy.renewLease();
  await poll(() => check(node)).toBe("503 out of service");
  await node.proxy.renewLease();
  expect([await check(node), await check(node, "?current")]).toEqual(["200 ok", "200 current"]);
});

test("reaches a witness that requires the PROXY protocol from other nodes", async () => {
  const [node, witness] = await startPair({ trustedProxies: ["127.0.0.0/8"], expectsProxyProtocol: true });
  await witness.proxy.renewLease();
  await poll(() => check(node)).toBe("503 out of service");
});

test("lets both leases expire when the renewals stop", async () => {
  const witness = createProxy({ leaseDurations });
  const node = createProxy({ leaseDurations: { ...leaseDurations, shortMs: 200, longMs: 1_000 } });
  await witness.apply(routes);
  await witness.proxy.renewLease();
  await node.apply(routes, { witnesses: [witness.address] });
  await node.proxy.renewLease();
  await poll(() => check(node, "?current")).toBe("503 out of service");
  await witness.proxy.remove();
  await poll(() => check(node, "?current")).toBe("200 ok");
});
