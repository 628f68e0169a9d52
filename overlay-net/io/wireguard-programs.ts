import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readdirSync, statSync } from "node:fs";
import { release } from "node:os";
import { run } from "./command.ts";

/** What this machine lacks for WireGuard, with the remedy. Starts no program, because every description of the node asks. */
export function missingForWireguard(): string | undefined {
  if (!isInstalled("wg")) return "the program wg is missing: install wireguard-tools";
  const modules = ["/sys/module/wireguard", `/lib/modules/${release()}/kernel/drivers/net/wireguard`];
  if (modules.some((path) => existsSync(path)) || isInstalled("wireguard-go")) return undefined;
  return "its kernel has no WireGuard: load the module wireguard, or install wireguard-go";
}

/** Creates a WireGuard device on the host: the kernel's own if it has that, else one of wireguard-go. */
export async function addWireguardLink(link: string): Promise<void> {
  try {
    await run(["ip", "link", "add", link, "type", "wireguard"]);
  } catch (error) {
    if (!isInstalled("wireguard-go")) throw error;
    await startWireguardGo(link);
  }
}

/** The program goes into the background once its device exists. It outlives this process, and ends when the device is deleted. */
async function startWireguardGo(link: string): Promise<void> {
  const nothing = openSync("/dev/null", "r+");
  try {
    // Covers every open descriptor: those of libnftables are inherited, and would keep namespaces and owned tables alive.
    const length = Math.max(...readdirSync("/proc/self/fd").map(Number)) + 1;
    const stdio = Array.from({ length }, () => nothing);
    const child = spawn("wireguard-go", [link], {
      stdio,
      detached: true,
      cwd: "/",
      env: { PATH: process.env["PATH"] },
    });
    await once(child, "exit");
    if (child.exitCode !== 0) throw new Error(`wireguard-go does not start: "wireguard-go -f ${link}" says why`);
  } finally {
    closeSync(nothing);
  }
}

function isInstalled(program: string): boolean {
  const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();
  return (process.env["PATH"] ?? "").split(":").some((folder) => isFile(`${folder}/${program}`));
}
