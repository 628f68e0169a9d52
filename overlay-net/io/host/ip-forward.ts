import { readdirSync, readFileSync, writeFileSync } from "node:fs";

const sysctlDirectory = "/proc/sys/net/ipv4";

/**
 * Enables IPv4 forwarding on each interface instead of setting the global `ip_forward`. Docker sets the FORWARD policy
 * to DROP only if `ip_forward` is off when Docker starts, and without that policy the host would forward any traffic.
 * The per-interface settings are enough for the kernel to forward packets.
 */
export function enableForwarding(): void {
  if (isOn(`${sysctlDirectory}/ip_forward`)) return;
  const interfaces = readdirSync(`${sysctlDirectory}/conf`).filter((name) => name !== "all" && name !== "default");
  // Sets the default first, so that no new interface is missed.
  for (const name of ["default", ...interfaces]) enableSetting(`${sysctlDirectory}/conf/${name}/forwarding`);
}

function enableSetting(path: string): void {
  try {
    if (!isOn(path)) writeFileSync(path, "1");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error; // The interface was removed.
  }
}

function isOn(path: string): boolean {
  return readFileSync(path, "utf8").trim() === "1";
}
