import type { Caller } from "../../model/cluster/access.ts";
import type { Engine } from "./engine/engine.ts";
import type { Engines } from "./engine/engines.ts";
import type { ManagerPort, NodePort, ReadPort } from "./port.ts";

/** One HTTP request for a route of Skein's, complete, and parsed as far as every route needs it. */
export interface Call {
  readonly method: string;
  /** As the client sent it, with version prefix and query. */
  readonly url: string;
  /** Without version prefix and query. */
  readonly path: string;
  /** The parameters in the route's pattern, decoded. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The body as a stream, instead of `body`, if it is a backup. */
  readonly upload?: AsyncIterable<Uint8Array>;
  /** The requested API version is 1.<minor>. */
  readonly minor: number;
  readonly caller: Caller;
  /** Whether no other call came on its connection before. Absent if a manager has handed it over. */
  readonly opensConnection?: boolean;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** If this is a stream, the headers are sent at once, before its first byte. */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
}

/** A route that the leader serves, whichever manager was asked. */
export interface ClusterRoute {
  readonly method: string;
  /** "/services/:id/logs"; a last "*" takes the rest. */
  readonly path: string;
  /** Answers a stream without a time limit. */
  readonly streams?: boolean;
  handle(manager: ManagerPort, call: Call): Promise<Answer>;
  /** The same for a route that only reads rows: a follower answers it without the leader. */
  readonly read?: Read;
}

type Read = (rows: ReadPort, call: Call) => Promise<Answer>;

/** A route whose answer follows from rows alone, whichever manager has them. */
export function readRoute(path: string, read: Read): ClusterRoute {
  return { method: "GET", path, handle: read, read };
}

/** A route that the asked node serves itself, perhaps with a part from the cluster in its answer. */
export interface LocalRoute {
  readonly method: string;
  readonly path: string;
  handle(here: Here, call: Call): Promise<Answer>;
}

/** What local routes work with. */
export interface Here {
  readonly node: NodePort;
  /** This node's engine. */
  readonly engine: Engine;
  readonly engines: Engines;
  /** Skein's own version. */
  readonly version: string;
  /** Runs the cluster route for this call, here or at the leader. */
  cluster(call: Call): Promise<Answer>;
}

export function json(status: number, value: unknown): Answer {
  const body = Buffer.from(`${JSON.stringify(value)}\n`);
  // The content type must be exactly this, because otherwise Docker's Go client does not read an error's message.
  return { status, headers: { "content-type": "application/json" }, body };
}

export function empty(status: number): Answer {
  return { status, headers: {}, body: new Uint8Array() };
}

/** The whole body of an answer; for answers that are known to be short. */
export async function bytesOf(answer: Answer): Promise<Buffer> {
  if (answer.body instanceof Uint8Array) return Buffer.from(answer.body);
  const parts: Uint8Array[] = [];
  for await (const part of answer.body) parts.push(part);
  return Buffer.concat(parts);
}

export type WholeAnswer = Answer & { readonly body: Buffer };

/** The answer with its whole body. */
export async function whole(asked: Promise<Answer>): Promise<WholeAnswer> {
  const answer = await asked;
  return { ...answer, body: await bytesOf(answer) };
}
