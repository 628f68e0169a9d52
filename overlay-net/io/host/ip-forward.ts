import { readdirSync, readFileSync, writeFileSync } from "node:fs";

const sysctlDirectory = "/proc/sys/net/ipv4";

/**
 * Enables IPv4 forwarding on each interface. This is enough for the kernel to forward packets. The global `ip_forward`
 * setting is deliberately left unchanged. If that setting were on when Docker starts, Docker would not set the FORWARD
 * policy to DROP, and the host would forward any traffic.
 */
export function enableForwarding(): void {
  if (isSettingEnabled(`${sysctlDirectory}/ip_forward`)) return;
  const interfaces = readdirSync(`${sysctlDirectory}/conf`).filter((name) => name !== "all" && name !== "default");
  // Change the "default" setting first, so that an interface that is created during this loop inherits it.
  for (const name of ["default", ...interfaces]) enableSetting(`${sysctlDirectory}/conf/${name}/forwarding`);
}

function enableSetting(path: string): void {
  try {
    if (!isSettingEnabled(path)) writeFileSync(path, "1");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error; // The interface was removed.
  }
}

function isSettingEnabled(path: string): boolean {
  return readFileSync(path, "utf8").trim() === "1";
}
