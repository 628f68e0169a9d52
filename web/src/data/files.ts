import { createTarDecoder, type ParsedTarEntry } from "modern-tar";
import { ask } from "./api.ts";
import { authorization } from "./session.ts";

/* A path in a container, accessed through the `docker cp` and `docker exec` APIs. */

export interface Place {
  readonly container: string;
  readonly path: string;
  readonly signal: AbortSignal;
}

export interface Entry {
  readonly name: string;
  readonly kind: "folder" | "link" | "file";
  readonly size: number;
  readonly changedAt: number;
}

interface Listing {
  readonly entries: readonly Entry[];
  readonly isWhole: boolean;
}

/** `path` has symlinks resolved. */
export type Found = { readonly path: string } & (
  | ({ readonly kind: "folder" } & Listing)
  | { readonly kind: "file"; readonly size: number; readonly text: string | undefined }
);

export const shownBytesMax = 256 * 1_024;
/** Downloads are buffered in browser memory before they are saved. */
const downloadBytesMax = 512 * 2 ** 20;
const listedBytesMax = 64 * 2 ** 20;
const entriesMax = 2_000;

/** Returns a directory's entries, or the beginning of a text file. */
export async function look(asked: Place): Promise<Found> {
  const first = await statOf(asked);
  const path = first.linkTarget || asked.path;
  const place = { ...asked, path };
  const { mode, size } = first.linkTarget ? await statOf(place) : first;
  // The highest bit of a Go file mode marks a directory.
  if (mode < 2 ** 31) return { kind: "file", path, size, text: await textOf(place) };
  const { entries, isWhole } = await listByProgram(place).catch(() => listByArchive(place));
  return {
    kind: "folder",
    path,
    entries: entries.slice(0, entriesMax),
    isWhole: isWhole && entries.length <= entriesMax,
  };
}

/** Downloads a file unchanged, or a directory as a tar archive. */
export async function contentOf(place: Place, kind: Found["kind"]): Promise<Blob> {
  const content = await upTo(kind === "file" ? fileOf(place) : itemsOf(await archiveOf(place)), downloadBytesMax + 1);
  if (content.size > downloadBytesMax)
    throw new Error("The download exceeds the 512 MiB browser limit. Use docker cp instead.");
  return content;
}

async function statOf(
  place: Place,
): Promise<{ readonly mode: number; readonly size: number; readonly linkTarget: string }> {
  const { headers } = await send(place, archivePath(place), { method: "HEAD" });
  const json = Uint8Array.from(atob(headers.get("x-docker-container-path-stat") ?? ""), (one) => one.charCodeAt(0));
  return JSON.parse(new TextDecoder().decode(json));
}

async function textOf(place: Place): Promise<string | undefined> {
  const text = await (await upTo(fileOf(place), shownBytesMax)).text();
  return text.includes("\0") ? undefined : text;
}

/**
 * The engine has no API to list a directory, so this runs find and stat in the container. Throws if they are missing or
 * the container has exited.
 */
async function listByProgram(place: Place): Promise<Listing> {
  // Names may contain newlines but never slashes, so each record ends with two slashes.
  const Cmd = [
    "find",
    place.path,
    "-mindepth",
    "1",
    "-maxdepth",
    "1",
    "-exec",
    "stat",
    "-c",
    "%f %s %Y %n//",
    "{}",
    "+",
  ];
  const body = { Cmd, AttachStdout: true, Tty: true };
  const { Id } = await ask<{ Id: string }>(`/containers/${place.container}/exec`, { method: "POST", body });
  const started = await send(place, `/exec/${Id}/start`, { method: "POST", body: '{"Tty":true}' });
  const output = await upTo(itemsOf(started.body), 2 ** 20);
  const records = (await output.text())
    .replaceAll("\r\n", "\n")
    .matchAll(/^([\da-f])[\da-f]{3} (\d+) (-?\d+) (.+?)\/\/$/gms);
  const entries = [...records].map(([, type = "", size, seconds, path = ""]) => ({
    name: nameOf(path),
    kind: kinds[type] ?? "file",
    size: Number(size),
    changedAt: Number(seconds) * 1_000,
  }));
  if (entries.length === 0) throw new Error("the directory is empty or cannot be listed from inside the container");
  return { entries, isWhole: output.size < 2 ** 20 };
}

/** Keyed by the first hex digit of a file mode, and by tar entry type. */
const kinds: Readonly<Record<string, Entry["kind"]>> = { 4: "folder", a: "link", directory: "folder", symlink: "link" };

/** The archive contains the whole directory tree, so only its beginning is read. */
async function listByArchive(place: Place): Promise<Listing> {
  const entries: Entry[] = [];
  const depth = place.path === "/" ? 1 : 2;
  let read = 0;
  for await (const { header, body } of entriesOf(place)) {
    const { name, type = "", size, mtime } = header;
    if (name.split("/").filter((part) => part !== "" && part !== ".").length === depth) {
      entries.push({ name: nameOf(name), kind: kinds[type] ?? "file", size, changedAt: mtime?.getTime() ?? 0 });
    }
    read += size + 512;
    if (read > listedBytesMax) return { entries, isWhole: false };
    await body.cancel();
  }
  return { entries, isWhole: true };
}

export function nameOf(path: string): string {
  return path.match(/[^/]+/g)?.at(-1) ?? "root";
}

async function* fileOf(place: Place): AsyncGenerator<Uint8Array> {
  for await (const { body } of entriesOf(place)) yield* itemsOf(body);
}

async function* entriesOf(place: Place): AsyncGenerator<ParsedTarEntry> {
  // The engine holds the container's lock while an archive is being read.
  const done = new AbortController();
  try {
    const archive = await archiveOf({ ...place, signal: AbortSignal.any([place.signal, done.signal]) });
    yield* itemsOf(archive?.pipeThrough(createTarDecoder({ strict: true })));
  } finally {
    done.abort();
  }
}

async function archiveOf(place: Place): Promise<ReadableStream<Uint8Array> | null> {
  return (await send(place, archivePath(place), {})).body;
}

function archivePath({ container, path }: Place): string {
  return `/containers/${container}/archive?path=${encodeURIComponent(path)}`;
}

async function send({ path, signal }: Place, route: string, request: RequestInit): Promise<Response> {
  const headers = { ...authorization(), "content-type": "application/json" };
  const response = await fetch(`/api${route}`, { ...request, headers, signal });
  if (response.ok) return response;
  // A HEAD response has no error message, so repeat the request as GET to get it.
  if (request.method === "HEAD") await ask(route);
  throw new Error(`failed to read ${path}: ${await response.text()}`);
}

/** Safari cannot iterate over a stream. */
async function* itemsOf<Item>(stream: ReadableStream<Item> | null | undefined): AsyncGenerator<Item> {
  if (!stream) return;
  const reader = stream.getReader();
  try {
    for (let step = await reader.read(); !step.done; step = await reader.read()) yield step.value;
  } finally {
    reader.cancel().catch(() => undefined); // The stream has failed, and the reader has already received the error.
  }
}

async function upTo(chunks: AsyncIterable<Uint8Array>, bytesMax: number): Promise<Blob> {
  const parts: BlobPart[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    parts.push(chunk.slice(0, bytesMax - size));
    size += chunk.length;
    if (size >= bytesMax) break;
  }
  return new Blob(parts, { type: "application/octet-stream" });
}
