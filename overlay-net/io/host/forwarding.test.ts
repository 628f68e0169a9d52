import { expect, test, vi } from "vitest";
import { Forwarding } from "./forwarding.ts";

function setUp() {
  const allow = vi.fn(async () => {});
  return { allow, forwarding: new Forwarding({ enable: () => {}, allow }) };
}

test("runs iptables only after firewall rules have changed", async () => {
  const { allow, forwarding } = setUp();
  await forwarding.ensure();
  await forwarding.check();
  forwarding.recordChanges({ rules: false, anyRules: false });
  await forwarding.check();
  expect(allow).toHaveBeenCalledTimes(1);
  forwarding.recordChanges({ rules: true, anyRules: true });
  await forwarding.ensure();
  expect(allow).toHaveBeenCalledTimes(2);
});

test("does not run iptables until the next full check when Skein itself has changed the firewall rules", async () => {
  const { allow, forwarding } = setUp();
  await forwarding.ensure();
  forwarding.recordChanges({ rules: false, anyRules: true });
  await forwarding.ensure();
  expect(allow).toHaveBeenCalledTimes(1);
  await forwarding.check();
  await forwarding.check();
  expect(allow).toHaveBeenCalledTimes(2);
});

test("retries rules that failed to apply", async () => {
  const { allow, forwarding } = setUp();
  allow.mockRejectedValueOnce(new Error("busy"));
  await expect(forwarding.ensure()).rejects.toThrow("busy");
  await forwarding.ensure();
  await forwarding.ensure();
  expect(allow).toHaveBeenCalledTimes(2);
});
