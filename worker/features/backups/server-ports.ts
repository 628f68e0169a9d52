import { readFile } from "node:fs/promises";
import type { Snapshot } from "../../../model/backup/job.ts";
import { isLoopback, type ListeningSocket, parseListeningSockets } from "../../awaited-ports.ts";
import type { Engine } from "../../engine/engine.ts";

/*
 * A dump records the ports on which its server listened. Without a health check, those ports are the only sign that the
 * server in a scratch container has started. The temporary servers of the official images open no such port.
 */

const tagPrefix = "port=";
const maxPorts = 10;

export async function listPortTags(engine: Engine, containerId: string | undefined): Promise<readonly string[]> {
  const status = containerId === undefined ? undefined : await engine.inspect(containerId);
  const sockets = status?.state === "running" ? await readSockets(status.pid) : [];
  const ports = new Set(sockets.filter((socket) => !isLoopback(socket)).map(({ port }) => port));
  return [...ports].slice(0, maxPorts).map((port) => `${tagPrefix}${port}`);
}

export function readPortTags(snapshot: Snapshot | undefined): readonly number[] {
  return snapshot?.tags.flatMap((tag) => (tag.startsWith(tagPrefix) ? Number(tag.slice(tagPrefix.length)) : [])) ?? [];
}

export async function readSockets(pid: number): Promise<readonly ListeningSocket[]> {
  // A table is missing if the process has exited, or if the kernel has no IPv6.
  const read = (table: string): Promise<string> => readFile(`/proc/${pid}/net/${table}`, "utf8").catch(() => "");
  return parseListeningSockets((await read("tcp")) + (await read("tcp6")));
}
