import { once } from "node:events";
import { parseSshAddress } from "../../ssh/address.ts";
import { terminate } from "../../ssh/connection.ts";
import { formatSshArguments } from "../../ssh/login.ts";
import { createControlPath, type Environment, spawnSsh } from "../../ssh/processes.ts";
import { readUntil } from "../../ssh/session.ts";
import { PartialExportError } from "./exported-image.ts";
import type { EngineLink } from "./loopback-export.ts";

const loginTimeoutMs = 30_000;
const marker = "skein-tunnel-open\n";

/** Forwards an address on the builder to the receiver, and a local socket to the builder's engine. */
export async function openBuilderTunnel(
  host: string,
  { builder, receiver }: { readonly builder: string; readonly receiver: string },
  environment: Environment,
): Promise<EngineLink> {
  const address = parseSshAddress(host);
  const socket = createControlPath();
  const args = [
    ...["-R", `${builder}:${receiver}`, "-L", `${socket}:${address.socket ?? "/var/run/docker.sock"}`],
    // The first value of an option wins. A shared connection would keep the port after this process has exited.
    ...["ClearAllForwardings=no", "ExitOnForwardFailure=yes", "ControlPath=none"].flatMap((option) => ["-o", option]),
    ...formatSshArguments(address, ["BatchMode=yes", "PermitLocalCommand=no"]),
  ];
  // ssh starts the command only after the builder has accepted the forwarding.
  const child = spawnSsh([...args, "cat"], environment);
  const exited = once(child, "close").catch(() => undefined);
  const close = async (): Promise<void> => {
    terminate(child);
    await exited;
  };
  const timer = setTimeout(() => terminate(child), loginTimeoutMs);
  child.stderr.resume();
  child.stdin.write(marker);
  const { isFound } = await readUntil(child.stdout, marker);
  clearTimeout(timer);
  if (isFound) return { socket, registryAddress: builder, close };
  await close();
  throw new PartialExportError(`failed to forward a port from ${host}`);
}
