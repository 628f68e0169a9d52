import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readdirSync, statSync } from "node:fs";
import { release } from "node:os";
import { run } from "../command.ts";

/**
 * Returns a message that names a missing WireGuard prerequisite and explains how to install it, or undefined if nothing
 * is missing. The function runs each time the node reports its details, so it avoids spawning a process.
 */
export function findMissingPrerequisite(): string | undefined {
  if (!isInstalled("wg")) return "the wg command is missing; install wireguard-tools";
  const modules = ["/sys/module/wireguard", `/lib/modules/${release()}/kernel/drivers/net/wireguard`];
  if (modules.some((path) => existsSync(path)) || isInstalled("wireguard-go")) return undefined;
  return "its kernel does not support WireGuard; load the wireguard module, or install wireguard-go";
}

/** Creates a WireGuard device on the host, using the kernel module if available and wireguard-go otherwise. */
export async function addWireguardLink(link: string): Promise<void> {
  try {
    await run(["ip", "link", "add", link, "type", "wireguard"]);
  } catch (error) {
    if (!isInstalled("wireguard-go")) throw error;
    await startWireguardGo(link);
  }
}

/**
 * wireguard-go daemonizes once its device exists. The daemon outlives this process, and exits when the device is
 * deleted.
 */
async function startWireguardGo(link: string): Promise<void> {
  const devNull = openSync("/dev/null", "r+");
  try {
    // In the child process, replace every open file descriptor with /dev/null. Otherwise wireguard-go would inherit the
    // libnftables descriptors, and would keep network namespaces and process-owned nftables tables alive.
    const length = Math.max(...readdirSync("/proc/self/fd").map(Number)) + 1;
    const stdio = Array.from({ length }, () => devNull);
    const child = spawn("wireguard-go", [link], {
      stdio,
      detached: true,
      cwd: "/",
      env: { PATH: process.env["PATH"] },
    });
    await once(child, "exit");
    if (child.exitCode !== 0)
      throw new Error(`failed to start wireguard-go; run "wireguard-go -f ${link}" to see the cause`);
  } finally {
    closeSync(devNull);
  }
}

function isInstalled(command: string): boolean {
  const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();
  return (process.env["PATH"] ?? "").split(":").some((directory) => isFile(`${directory}/${command}`));
}
