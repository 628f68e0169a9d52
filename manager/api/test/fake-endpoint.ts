import { mkdtemp, rm } from "node:fs/promises";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Caller } from "../../../model/cluster/access.ts";
import { type Api, createApi } from "../api.ts";
import { FakeEngine } from "./fake-engine.ts";
import { FakeManager, sample } from "./fake-manager.ts";
import { FakeNode } from "./fake-node.ts";

export interface Reply {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly text: string;
  /** The parsed JSON body. */
  readonly value: unknown;
}

/** A complete endpoint for one test: the real API on a real socket, with an engine, a node and a leader in memory. */
export class FakeEndpoint {
  readonly engine = new FakeEngine();
  readonly manager = new FakeManager();
  readonly node = new FakeNode();
  readonly logged: string[] = [];
  readonly directory: string;
  readonly socketPath: string;
  readonly engineSocket: string;
  readonly api: Api;
  /** The identity that requests are attributed to. */
  caller: Caller = { name: "root", role: "admin" };
  /** The API's clock, which the live stream reports. */
  now = (): number => sample.at;

  static async start(): Promise<FakeEndpoint> {
    const endpoint = new FakeEndpoint(await mkdtemp(join(tmpdir(), "skein-api-")));
    endpoint.manager.put("cluster", sample.cluster());
    endpoint.node.route = () => ({ kind: "leader", manager: endpoint.manager });
    await endpoint.engine.listen(endpoint.engineSocket);
    await endpoint.api.listen(endpoint.socketPath, () => endpoint.caller);
    return endpoint;
  }

  private constructor(directory: string) {
    this.directory = directory;
    this.socketPath = join(directory, "skein.sock");
    this.engineSocket = join(directory, "engine.sock");
    const note = (message: string, details: unknown): void => {
      this.logged.push(`${message} ${JSON.stringify(details)}`);
    };
    this.api = createApi({
      node: this.node,
      engineSocket: this.engineSocket,
      version: "0.4.0",
      log: { warn: note, error: note },
      clock: { now: () => this.now(), monotonic: () => 0 },
      random: { bytes: (count) => new Uint8Array(count), fraction: () => 0.5 },
    });
  }

  async stop(): Promise<void> {
    await this.api.close();
    await this.engine.close();
    await rm(this.directory, { recursive: true, force: true });
  }

  get(path: string, headers: Record<string, string> = {}): Promise<Reply> {
    return this.send("GET", path, undefined, headers);
  }

  /** Sends a string body unchanged and any other body as JSON. */
  post(path: string, body: unknown, headers: Record<string, string> = {}): Promise<Reply> {
    return this.send("POST", path, body, { "content-type": "application/json", ...headers });
  }

  async send(method: string, path: string, body: unknown, headers: Record<string, string>): Promise<Reply> {
    const reply = await this.open(method, path, { body, headers });
    const parts: Buffer[] = [];
    for await (const part of reply) parts.push(Buffer.from(part as Uint8Array)); // The chunks are bytes because no encoding is set.
    const text = Buffer.concat(parts).toString();
    const isJson = reply.headers["content-type"]?.includes("json") === true && text !== "";
    return {
      status: reply.statusCode ?? 0,
      headers: reply.headers,
      text,
      value: isJson ? JSON.parse(text) : undefined,
    };
  }

  /** Resolves as soon as the response headers arrive. */
  open(
    method: string,
    path: string,
    more: { body?: unknown; headers?: Record<string, string> } = {},
  ): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const { headers = {} } = more;
      const sent = httpRequest({ socketPath: this.socketPath, method, path, headers, agent: false });
      sent.once("response", resolve);
      sent.once("error", reject);
      const { body } = more;
      sent.end(body === undefined || typeof body === "string" ? body : JSON.stringify(body));
    });
  }
}
