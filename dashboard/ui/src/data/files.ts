import { createTarDecoder, type ParsedTarEntry } from "modern-tar";
import type { Task } from "../../../../model/api/responses.ts";
import { getContainerPath } from "../../../../model/service/container-file.ts";
import type { SecretOrConfigSpec } from "../../../../model/service/secret.ts";
import { callApi } from "./api.ts";
import { getAuthHeaders } from "./session.ts";

/* A path in a container, accessed through the `docker cp` and `docker exec` APIs. */

export interface ContainerPath {
  readonly container: string;
  readonly path: string;
  /** The paths of the container's secrets, which are neither shown nor downloaded. */
  readonly secretPaths: Promise<readonly string[]>;
  readonly signal: AbortSignal;
}

export interface Entry {
  readonly name: string;
  readonly kind: "directory" | "link" | "file";
  readonly size: number;
  readonly modifiedAt: number;
}

interface Listing {
  readonly entries: readonly Entry[];
  readonly isComplete: boolean;
}

/** The content of a directory or file. In `path`, symlinks are resolved. */
export type PathContent = { readonly path: string } & (
  | ({ readonly kind: "directory" } & Listing)
  | { readonly kind: "file"; readonly size: number; readonly text: string | undefined }
);

export const maxPreviewBytes = 256 * 1_024;
/** Downloads are buffered in browser memory before they are saved. */
const maxDownloadBytes = 512 * 2 ** 20;
const maxListingBytes = 64 * 2 ** 20;
const maxEntries = 2_000;

/** Returns the paths of the task's secrets, and of the configs whose template can insert one of those secrets. */
export async function listSecretPaths({
  Secrets = [],
  Configs = [],
}: Pick<Task["Spec"]["ContainerSpec"], "Secrets" | "Configs">): Promise<readonly string[]> {
  if (Secrets.length === 0) return [];
  const templatePaths = Configs.map(async ({ ConfigID, File }) => {
    // A config that was removed, or that the user cannot read, may be a template.
    const isTemplate = await callApi<{ Spec: SecretOrConfigSpec }>(`/configs/${ConfigID}`).then(
      ({ Spec }) => Spec.Templating !== undefined,
      () => true,
    );
    return isTemplate && File !== undefined ? [getContainerPath("config", File)] : [];
  });
  return [...Secrets.map(({ File }) => getContainerPath("secret", File)), ...(await Promise.all(templatePaths)).flat()];
}

/** Returns a directory's entries, or the beginning of a text file. */
export async function readPath(requested: ContainerPath): Promise<PathContent> {
  const requestedPathStat = await statPath(requested);
  const path = requestedPathStat.linkTarget || requested.path;
  const target = { ...requested, path };
  const { mode, size } = requestedPathStat.linkTarget ? await statPath(target) : requestedPathStat;
  // The highest bit of a Go file mode marks a directory.
  if (mode < 2 ** 31 && (await hasSecret(target)))
    throw new Error("This file can contain a secret. Its content is not displayed.");
  if (mode < 2 ** 31) return { kind: "file", path, size, text: await readTextPreview(target) };
  const { entries, isComplete } = await listWithExec(target).catch(() => listWithArchive(target));
  return {
    kind: "directory",
    path,
    entries: entries.slice(0, maxEntries),
    isComplete: isComplete && entries.length <= maxEntries,
  };
}

/** Downloads a file unchanged, or a directory as a tar archive. */
export async function downloadPath(target: ContainerPath, kind: PathContent["kind"]): Promise<Blob> {
  if (await hasSecret(target)) throw new Error("This directory contains secrets. Download its other files separately.");
  const content = await readAtMost(
    kind === "file" ? streamFile(target) : iterateStream(await fetchArchive(target)),
    maxDownloadBytes + 1,
  );
  if (content.size > maxDownloadBytes)
    throw new Error("The download exceeds the 512 MiB browser limit. Use docker cp instead.");
  return content;
}

/** Whether the path is a secret, or a directory with a secret. In most images, /var/run is a link to /run. */
async function hasSecret({ path, secretPaths }: ContainerPath): Promise<boolean> {
  const normalize = (text: string): string =>
    new URL(`file:///${text.split("/").map(encodeURIComponent).join("/")}/`).pathname
      .replace(/\/+/g, "/")
      .replace(/^\/var\/run\//, "/run/");
  return (await secretPaths).some((secret) => normalize(secret).startsWith(normalize(path)));
}

async function statPath(
  target: ContainerPath,
): Promise<{ readonly mode: number; readonly size: number; readonly linkTarget: string }> {
  const { headers } = await send(target, getArchiveRoute(target), { method: "HEAD" });
  const json = Uint8Array.from(atob(headers.get("x-docker-container-path-stat") ?? ""), (item) => item.charCodeAt(0));
  return JSON.parse(new TextDecoder().decode(json));
}

async function readTextPreview(target: ContainerPath): Promise<string | undefined> {
  const text = await (await readAtMost(streamFile(target), maxPreviewBytes)).text();
  return text.includes("\0") ? undefined : text;
}

/**
 * Lists a directory by running find and stat in the container, because Docker Engine has no API for listing
 * directories. Throws if either command is missing or the container has exited.
 */
async function listWithExec(target: ContainerPath): Promise<Listing> {
  // Each record ends with two slashes. That separator is unambiguous because file names can contain newlines but not
  // slashes.
  const Cmd = [
    "find",
    target.path,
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
  const { Id } = await callApi<{ Id: string }>(`/containers/${target.container}/exec`, { method: "POST", body });
  const startResponse = await send(target, `/exec/${Id}/start`, { method: "POST", body: '{"Tty":true}' });
  const output = await readAtMost(iterateStream(startResponse.body), 2 ** 20);
  const records = (await output.text())
    .replaceAll("\r\n", "\n")
    .matchAll(/^([\da-f])[\da-f]{3} (\d+) (-?\d+) (.+?)\/\/$/gms);
  const entries = [...records].map(([, type = "", size, seconds, path = ""]) => ({
    name: getBaseName(path),
    kind: kinds[type] ?? "file",
    size: Number(size),
    modifiedAt: Number(seconds) * 1_000,
  }));
  if (entries.length === 0) throw new Error("the directory is empty or cannot be listed from inside the container");
  return { entries, isComplete: output.size < 2 ** 20 };
}

/** Maps a file type to an entry kind. The key is either the first hex digit of a file mode, or a tar entry type. */
const kinds: Readonly<Record<string, Entry["kind"]>> = {
  4: "directory",
  a: "link",
  directory: "directory",
  symlink: "link",
};

/**
 * Lists a directory by reading its tar archive. The archive contains the whole directory tree, so only its beginning is
 * read.
 */
async function listWithArchive(target: ContainerPath): Promise<Listing> {
  const entries: Entry[] = [];
  const depth = target.path === "/" ? 1 : 2;
  let read = 0;
  for await (const { header, body } of readTarEntries(target)) {
    const { name, type = "", size, mtime } = header;
    if (name.split("/").filter((part) => part !== "" && part !== ".").length === depth) {
      entries.push({ name: getBaseName(name), kind: kinds[type] ?? "file", size, modifiedAt: mtime?.getTime() ?? 0 });
    }
    read += size + 512;
    if (read > maxListingBytes) return { entries, isComplete: false };
    await body.cancel();
  }
  return { entries, isComplete: true };
}

export function getBaseName(path: string): string {
  return path.match(/[^/]+/g)?.at(-1) ?? "root";
}

async function* streamFile(target: ContainerPath): AsyncGenerator<Uint8Array> {
  for await (const { body } of readTarEntries(target)) yield* iterateStream(body);
}

async function* readTarEntries(target: ContainerPath): AsyncGenerator<ParsedTarEntry> {
  // Abort the download as soon as the reader is done, because the engine holds the container's lock while an archive is
  // being read.
  const done = new AbortController();
  try {
    const archive = await fetchArchive({ ...target, signal: AbortSignal.any([target.signal, done.signal]) });
    yield* iterateStream(archive?.pipeThrough(createTarDecoder({ strict: true })));
  } finally {
    done.abort();
  }
}

async function fetchArchive(target: ContainerPath): Promise<ReadableStream<Uint8Array> | null> {
  return (await send(target, getArchiveRoute(target), {})).body;
}

function getArchiveRoute({ container, path }: ContainerPath): string {
  return `/containers/${container}/archive?path=${encodeURIComponent(path)}`;
}

async function send({ path, signal }: ContainerPath, route: string, request: RequestInit): Promise<Response> {
  const headers = { ...getAuthHeaders(), "content-type": "application/json" };
  const response = await fetch(`/api${route}`, { ...request, headers, signal });
  if (response.ok) return response;
  // A HEAD response has no error message, so repeat the request as GET to get it.
  if (request.method === "HEAD") await callApi(route);
  throw new Error(`failed to read ${path}: ${await response.text()}`);
}

/** Iterates over a stream with a reader, because Safari does not support async iteration of streams. */
async function* iterateStream<Item>(stream: ReadableStream<Item> | null | undefined): AsyncGenerator<Item> {
  if (!stream) return;
  const reader = stream.getReader();
  try {
    for (let step = await reader.read(); !step.done; step = await reader.read()) yield step.value;
  } finally {
    // Ignore a failure to cancel. It happens only if the stream has already failed, and the reader has received that
    // error.
    reader.cancel().catch(() => undefined);
  }
}

async function readAtMost(chunks: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Blob> {
  const parts: BlobPart[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    parts.push(chunk.slice(0, maxBytes - size));
    size += chunk.length;
    if (size >= maxBytes) break;
  }
  return new Blob(parts, { type: "application/octet-stream" });
}
