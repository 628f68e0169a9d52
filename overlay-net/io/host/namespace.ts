import { closeSync, existsSync, mkdirSync, openSync, readdirSync, rmSync, statfsSync } from "node:fs";
import { createNamespace, unmount } from "../kernel/ffi.ts";
import { setSysctls } from "./sysctl.ts";

const nsfsMagicNumber = 0x6e736673;

/** Whether a network namespace is mounted at the path. */
export function isNamespace(path: string): boolean {
  try {
    return statfsSync(path).type === nsfsMagicNumber;
  } catch {
    return false; // The path does not exist.
  }
}

/**
 * The sysctls for a new overlay namespace. They make bridged packets bypass the firewall, and keep the bridge from
 * sending IPv6 packets.
 */
export const overlayNamespaceSettings = {
  "net/bridge/bridge-nf-call-arptables": "0",
  "net/bridge/bridge-nf-call-iptables": "0",
  "net/bridge/bridge-nf-call-ip6tables": "0",
  "net/ipv6/conf/default/disable_ipv6": "1",
};

/**
 * Creates a named network namespace and mounts it in the directory, unless the namespace already exists. Returns the
 * namespace's path.
 */
export async function ensureNamespace(directory: string, name: string): Promise<string> {
  const path = `${directory}/${name}`;
  if (isNamespace(path)) return path;
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  closeSync(openSync(path, "a"));
  createNamespace(path, () => setSysctls(overlayNamespaceSettings));
  return path;
}

/** Unmounts a network namespace. The kernel then removes everything in the namespace. */
export async function removeNamespace(path: string): Promise<void> {
  if (isNamespace(path)) unmount(path);
  rmSync(path, { force: true });
}

/**
 * Lists the namespace files in a directory. After a power loss, some of these files may no longer have a namespace
 * mounted on them.
 */
export function listNamespaces(directory: string): readonly string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}
