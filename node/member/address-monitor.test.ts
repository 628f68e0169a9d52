import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { SkeinError } from "../../model/shared/error.ts";
import { createLogger } from "../log.ts";
import { IdentityStore } from "../state/identity-store.ts";
import { workerIdentity } from "../test/worker-identity.ts";
import { AddressMonitor } from "./address-monitor.ts";

test("names a missing address in the error about a missing leader, and logs it once", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-address-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const own = { advertiseAddress: "10.0.0.5:2377", listenAddress: "0.0.0.0:2377", dataPathAddress: "10.0.0.5" };
  const lines: string[] = [];
  let address = "10.0.0.5";
  const monitor = new AddressMonitor({
    identity: new IdentityStore(directory, { ...(await workerIdentity()), ...own }),
    listHostAddresses: async () => [{ name: "eth0", address }],
    preferred: "",
    isOnlyNode: async () => false,
    moveTo: () => expect.unreachable("one of several nodes must not move automatically"),
    log: createLogger({ level: "info", now: () => 0, print: (line) => lines.push(line) }),
    signal: new AbortController().signal,
  });
  const error = new SkeinError("NO_LEADER", {});
  await monitor.check();
  expect(monitor.explain(error)).toBe(error);
  address = "10.0.0.6";
  await monitor.check();
  await monitor.check();
  const command = expect.stringContaining("skein swarm reconnect --advertise-addr 10.0.0.6");
  expect(monitor.explain(error)).toMatchObject({ message: command });
  expect(lines).toEqual([command]);
});
