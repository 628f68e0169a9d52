import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { VirtualService } from "../../nft/vip-rules.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { Sandboxes } from "./sandboxes.ts";

/** An existing namespace that the test does not modify. */
const sandbox = "/proc/self/ns/net";

const nft = vi.fn<(rules: string) => void>();
beforeEach(() => {
  vi.useFakeTimers();
  nft.mockClear();
  // Simulates a kernel without conntrack timeout policies.
  vi.spyOn(NetworkStack.prototype, "nft").mockImplementation(async (rules) => {
    if (rules.includes("ct timeout")) throw new Error("Could not process rule: No such file or directory");
    nft(rules);
  });
  vi.spyOn(NetworkStack.prototype, "udpFlows").mockResolvedValue([]);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test("debounces only the rule updates that add tasks and change nothing else", async () => {
  let services: readonly VirtualService[] = [];
  const serve = async (count: number): Promise<number> => {
    const backends = Array.from({ length: count }, (_, index) => ({ address: `10.0.1.${index + 10}` }));
    services = [{ address: "10.0.1.2", backends }];
    await sandboxes.apply([sandbox]);
    return nft.mock.calls.length;
  };
  const sandboxes = new Sandboxes({ getServices: () => services, log: () => undefined });
  await sandboxes.start();
  expect(await serve(1)).toBe(1);
  for (let count = 2; count <= 50; count += 1) {
    await serve(count);
    await vi.advanceTimersByTimeAsync(100);
  }
  // Five seconds pass, during which the debounce delays are 250 ms, 500 ms, 1 s and 2 s.
  expect(nft).toHaveBeenCalledTimes(5);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(nft).toHaveBeenCalledTimes(6);
  expect(await serve(50)).toBe(6);
  expect(await serve(49)).toBe(7);
  await sandboxes.stop();
});

test("batches new tasks into fewer rule updates when the node has many containers", async () => {
  const ten = Array.from({ length: 10 }, (_, index) => sandbox.replace("/self", `${"/.".repeat(index)}/self`));
  let services: readonly VirtualService[] = [];
  const sandboxes = new Sandboxes({ getServices: () => services, log: () => undefined });
  for (let count = 1; count <= 40; count += 1) {
    const backends = Array.from({ length: count }, (_, index) => ({ address: `10.0.1.${index + 10}` }));
    services = [{ address: "10.0.1.2", backends }];
    await sandboxes.apply(ten);
    await vi.advanceTimersByTimeAsync(100);
  }
  await vi.advanceTimersByTimeAsync(100);
  // Expect three updates per container: immediately, after two seconds and after four seconds.
  expect(nft).toHaveBeenCalledTimes(3 * ten.length);
  expect(nft.mock.lastCall?.[0]).toContain("10.0.1.49");
  await sandboxes.stop();
});

test("replaces the table of a container that seemed new but has one", async () => {
  const log = vi.fn();
  nft.mockImplementationOnce(() => {
    throw new Error("Could not process rule: File exists");
  });
  vi.spyOn(NetworkStack.prototype, "hasTables").mockResolvedValue(false);
  const services = [{ address: "10.0.1.2", backends: [{ address: "10.0.1.10" }] }];
  const sandboxes = new Sandboxes({ getServices: () => services, log });
  sandboxes.expect(sandbox);
  await sandboxes.ready(sandbox);
  expect(log).not.toHaveBeenCalled();
  expect(nft.mock.lastCall?.[0]).toMatch(/delete table.*10\.0\.1\.10/s);
  await sandboxes.stop();
});
