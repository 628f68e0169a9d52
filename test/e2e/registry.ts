import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { setTimeout as delay } from "node:timers/promises";

/*
 * An in-memory image registry (distribution API v2) that runs on the client host until its standard input closes. It
 * requires a password if one is given, and prints a line for each manifest request. Usage: node registry.ts PORT
 * [USER:PASSWORD]
 * - `GET /faults?NAME=VALUE` sets the fields of `faults`.
 * - `GET /requests` returns and clears the list of read requests.
 * - `GET /index?image=NAME/TAG` replaces the tag's manifest with an index.
 */

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

const [port = "5000", credentials] = process.argv.slice(2);
const blobs = new Map<string, Buffer>();
const uploads = new Map<string, Buffer[]>();
/** The keys are "name/reference", where the reference is a tag or a digest. */
const manifests = new Map<string, { readonly type: string; readonly digest: string; readonly body: Buffer }>();
const faults = { manifestDelayMs: 0, blobDelayMs: 0, isRateLimited: 0 };
const requests: string[] = [];

createServer((request, response) => {
  handleRequest(request, response).catch((error: unknown) => response.writeHead(500).end(String(error)));
}).listen(Number(port), "0.0.0.0", () => console.log("ready"));
process.stdin.on("end", () => process.exit(0)).resume();

async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const reply = (status: number, headers: Record<string, string | number> = {}, body?: Buffer): void => {
    response.writeHead(status, { "content-length": body?.length ?? 0, ...headers });
    response.end(request.method === "HEAD" ? undefined : body);
  };
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://registry");
  const content = await readBody(request);
  if (pathname === "/faults") {
    for (const [fault, value] of searchParams) Object.assign(faults, { [fault]: Number(value) });
    return reply(200);
  }
  if (pathname === "/requests") return reply(200, {}, Buffer.from(requests.splice(0).join("\n")));
  if (pathname === "/index") return reply(wrapInIndex(searchParams.get("image") ?? "") ? 200 : 404);
  if (credentials !== undefined && request.headers.authorization !== `Basic ${btoa(credentials)}`) {
    return reply(401, { "www-authenticate": 'Basic realm="test"' });
  }
  const [, name = "", kind, reference = ""] =
    /^\/v2\/(.+)\/(manifests|blobs\/uploads|blobs)\/?(.*)$/.exec(pathname) ?? [];
  if (kind !== undefined && ["GET", "HEAD"].includes(request.method ?? ""))
    requests.push(`${request.method} ${kind} ${reference}`);
  switch (`${request.method} ${kind}`) {
    case "POST blobs/uploads": {
      const upload = `upload-${uploads.size + 1}`;
      uploads.set(upload, []);
      return reply(202, { location: `/v2/${name}/blobs/uploads/${upload}`, "docker-upload-uuid": upload });
    }
    case "PATCH blobs/uploads": {
      const parts = uploads.get(reference) ?? [];
      parts.push(content);
      const bytes = parts.reduce((sum, part) => sum + part.length, 0);
      return reply(202, { location: pathname, range: `0-${bytes - 1}`, "docker-upload-uuid": reference });
    }
    case "PUT blobs/uploads": {
      const digest = searchParams.get("digest") ?? "";
      blobs.set(digest, Buffer.concat([...(uploads.get(reference) ?? []), content]));
      return reply(201, { location: `/v2/${name}/blobs/${digest}`, "docker-content-digest": digest });
    }
    case "PUT manifests": {
      const digest = getDigest(content);
      const manifest = { type: request.headers["content-type"] ?? "", digest, body: content };
      for (const key of [reference, digest]) manifests.set(`${name}/${key}`, manifest);
      return reply(201, { location: `/v2/${name}/manifests/${digest}`, "docker-content-digest": digest });
    }
    case "HEAD manifests":
    case "GET manifests": {
      if (faults.isRateLimited === 1) {
        const errors = [{ code: "TOOMANYREQUESTS", message: "pull rate limit reached" }];
        return reply(429, { "content-type": "application/json" }, Buffer.from(JSON.stringify({ errors })));
      }
      await delay(faults.manifestDelayMs);
      const manifest = manifests.get(`${name}/${reference}`);
      if (manifest === undefined) return reply(404);
      console.log(`${name}:${reference}`);
      return reply(200, { "content-type": manifest.type, "docker-content-digest": manifest.digest }, manifest.body);
    }
    case "HEAD blobs":
    case "GET blobs": {
      const blob = blobs.get(reference);
      if (blob === undefined) return reply(404);
      if (request.method === "GET") await delay(faults.blobDelayMs);
      return reply(200, { "content-type": "application/octet-stream", "docker-content-digest": reference }, blob);
    }
    default:
      return reply(pathname === "/v2/" ? 200 : 404, { "docker-distribution-api-version": "registry/2.0" });
  }
}

/**
 * Wraps a manifest in an image index. As on Docker Hub, the index also lists a second platform and an attestation. This
 * registry has no manifest for the second platform.
 */
function wrapInIndex(key: string): boolean {
  const manifest = manifests.get(key);
  if (manifest === undefined) return false;
  const entry = { mediaType: manifest.type, size: manifest.body.length };
  const annotations = {
    "vnd.docker.reference.type": "attestation-manifest",
    "vnd.docker.reference.digest": manifest.digest,
  };
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  const entries = [
    { ...entry, digest: `sha256:${"1".repeat(64)}`, platform: { os: "linux", architecture: "s390x" } },
    { ...entry, digest: manifest.digest, platform: { os: "linux", architecture } },
    { ...storeAttestation(key), platform: { os: "unknown", architecture: "unknown" }, annotations },
  ];
  const type = "application/vnd.oci.image.index.v1+json";
  const body = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: type, manifests: entries }));
  const digest = getDigest(body);
  for (const name of [key, key.replace(/[^/]+$/, digest)]) manifests.set(name, { type, digest, body });
  return true;
}

/** Stores an attestation in the repository of the manifest `key`, and returns its descriptor. Engine 29.1 pulls it. */
function storeAttestation(key: string): Descriptor {
  const storeBlob = (mediaType: string, content: unknown): Descriptor => {
    const blob = Buffer.from(JSON.stringify(content));
    blobs.set(getDigest(blob), blob);
    return { mediaType, digest: getDigest(blob), size: blob.length };
  };
  const statement = storeBlob("application/vnd.in-toto+json", { _type: "https://in-toto.io/Statement/v1" });
  const rootfs = { type: "layers", diff_ids: [statement.digest] };
  const config = storeBlob("application/vnd.oci.image.config.v1+json", {
    architecture: "unknown",
    os: "unknown",
    rootfs,
  });
  const type = "application/vnd.oci.image.manifest.v1+json";
  const body = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: type, config, layers: [statement] }));
  const digest = getDigest(body);
  manifests.set(key.replace(/[^/]+$/, digest), { type, digest, body });
  return { mediaType: type, digest, size: body.length };
}

function getDigest(content: Buffer): string {
  return `sha256:${createHash("sha256").update(content).digest("hex")}`;
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const part of request) parts.push(Buffer.from(part as Uint8Array)); // The chunks are bytes, because no encoding is set.
  return Buffer.concat(parts);
}
