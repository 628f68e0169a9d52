import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { linkNames } from "../../links/names.ts";
import type { KernelChange } from "../../netlink/change.ts";
import type { NetworkStack } from "../kernel/network-stack.ts";
import { AttachmentStore, type EndpointRecord } from "./attachment-store.ts";
import { EndpointRepair } from "./endpoint-repair.ts";

const address = "10.200.1.2";
/** If a container exits while skeind is stopped, its endpoint record and its veth pair are left behind. */
const [stale, current] = ["a".repeat(64), "b".repeat(64)];

/**
 * Runs a repair while the kernel has a route from the address to the endpoint `routed`. Returns the interfaces of the
 * routes that the repair replaced.
 */
async function repairedRoutes(
  routed: string,
  part: Partial<EndpointRecord> = {},
): Promise<readonly (string | undefined)[]> {
  const directory = mkdtempSync(`${tmpdir()}/skein-repair-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = new AttachmentStore(directory);
  await store.setNetwork("gateway", { kind: "gateway", slice: 1, gateway: "10.200.1.1" });
  const ids = [stale, current];
  store.setEndpoint(stale, { network: "gateway", address, sandbox: "/netns/stale" });
  store.setEndpoint(current, { network: "gateway", address, sandbox: "/netns/current", ...part });
  const changes: KernelChange[] = [];
  const host = {
    links: async () => ids.map((id, index) => ({ name: linkNames.gateway(id), index })),
    routes: async () => [{ to: `${address}/32`, link: ids.indexOf(routed) }],
    applyIgnoringMissing: async (more: readonly KernelChange[]) => void changes.push(...more),
  } as unknown as NetworkStack; // A partial fake is enough, because the repair of gateway endpoints calls no other methods.
  await new EndpointRepair(store, { get: () => expect.unreachable() }, host).check(true);
  return changes.flatMap((change) => (change.do === "replaceRoute" ? [change.link] : []));
}

test("does not replace a task's route when a stale endpoint has the same address", async () => {
  expect(await repairedRoutes(current)).toEqual([]);
});

test("does not replace a task's overlay route when a stale endpoint has the same mesh address", async () => {
  expect(await repairedRoutes(current, { network: "app", address: "10.0.1.5", mesh: address })).toEqual([]);
});

test("repairs a route that points to a stale endpoint instead of the task's endpoint", async () => {
  expect(await repairedRoutes(stale)).toEqual([linkNames.gateway(current)]);
});
