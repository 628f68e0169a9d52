import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createStubState, type Json, type StubState } from "./stub-state.ts";

/** A recorded request, with the API version removed, the query sorted and null fields dropped. */
export interface RecordedRequest {
  readonly call: string;
  readonly body?: Json;
}

export interface Stub {
  readonly host: string;
  readonly requests: RecordedRequest[];
  readonly state: StubState;
  /** Transforms every response string, except values that the CLI interprets, such as IDs and states. */
  transformString: ((text: string) => string) | undefined;
  /** Returns the write requests, in order. */
  writes(): readonly RecordedRequest[];
  stop(): Promise<void>;
}

/**
 * Starts a fake manager that records requests and implements enough of Docker's API for both the skein and docker CLIs.
 */
export async function startStub(): Promise<Stub> {
  const tempDirectory = mkdtempSync(join(tmpdir(), "skein-cli-"));
  const socket = join(tempDirectory, "stub.sock");
  const requests: RecordedRequest[] = [];
  const state = createStubState();
  const server = createServer((request, response) => {
    handle(request, response, stub).catch((error: unknown) => response.destroy(error as Error));
  });
  const stub: Stub = {
    host: `unix://${socket}`,
    requests,
    state,
    transformString: undefined,
    writes: () => requests.filter(({ call }) => /^(POST|DELETE)/.test(call)),
    stop: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      rmSync(tempDirectory, { recursive: true, force: true });
    },
  };
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  return stub;
}

async function handle(request: IncomingMessage, response: ServerResponse, stub: Stub): Promise<void> {
  const url = new URL(request.url ?? "/", "http://stub");
  const path = decodeURIComponent(url.pathname.replace(/^\/v\d+\.\d+/, ""));
  url.searchParams.sort();
  const text = await readBody(request);
  // The cast is safe, because both CLIs send only JSON.
  const body: Json | undefined = text === "" ? undefined : (JSON.parse(text) as Json);
  const query = url.searchParams.size === 0 ? "" : `?${decodeURIComponent(url.searchParams.toString())}`;
  const call = `${request.method} ${path}${query}`;
  stub.requests.push(body === undefined ? { call } : { call, body: withoutNulls(body) });
  const stubResponse = stub.state.respond({ method: request.method ?? "", path, query: url.searchParams, body });
  if (stubResponse.status === 0) {
    request.socket.destroy();
    return;
  }
  response.setHeader("Api-Version", "1.50");
  response.setHeader("Ostype", "linux");
  if (stubResponse.bytes !== undefined) {
    response.setHeader("Content-Type", "application/vnd.docker.multiplexed-stream");
    response.end(stubResponse.bytes);
    return;
  }
  response.setHeader("Content-Type", "application/json");
  response.statusCode = stubResponse.status;
  const json =
    stub.transformString === undefined
      ? stubResponse.json
      : transformStrings(stubResponse.json ?? null, stub.transformString);
  response.end(stubResponse.json === undefined ? "" : `${JSON.stringify(json)}\n`);
}

const interpretedFields =
  /ID$|^(Id|Role|Availability|State|DesiredState|Scope|PublishMode|Data|.*At|Timestamp|Due|ApiVersion)$/;

function transformStrings(value: Json, transformString: (text: string) => string): Json {
  if (typeof value === "string") return transformString(value);
  if (Array.isArray(value)) return value.map((item) => transformStrings(item, transformString));
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => {
    // Add one label with a transformed key and value, because labels are untrusted. Keep the existing labels, because
    // one of them identifies the stack.
    if (key === "Labels") return [key, { ...(item as object), [transformString("label")]: transformString("value") }];
    return [key, interpretedFields.test(key) ? item : transformStrings(item, transformString)];
  });
  return Object.fromEntries(entries);
}

function withoutNulls(value: Json): Json {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, item]) => item !== null);
  return Object.fromEntries(entries.map(([key, item]) => [key, withoutNulls(item)]));
}

async function readBody(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer); // Chunks are buffers because no encoding is set.
  return Buffer.concat(chunks).toString("utf8");
}
