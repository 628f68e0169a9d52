import { SkeinError } from "../shared/error.ts";

/** Sends requests from the leader to a single node over its session. Use it through a `NodeQuery`. */
export interface NodeClient {
  supports(topic: string): boolean;
  sendQuery(topic: string, body: unknown, signal: AbortSignal): Promise<unknown>;
}

/** A node's handlers by topic. Each handler takes the request and returns the reply, both as JSON values. */
export type Topics = Readonly<Record<string, (body: unknown) => Promise<unknown>>>;

/** A request that the leader can send to a node. The node sends a `Reply`, which the leader parses into a `Result`. */
export class NodeQuery<Request, Reply, Result = Reply> {
  readonly topic: string;
  readonly #parseReply: (json: unknown) => Result;

  /** `parseReply` must validate the reply, because the leader does not trust nodes. */
  constructor(topic: string, parseReply: (json: unknown) => Result) {
    this.topic = topic;
    this.#parseReply = parseReply;
  }

  /**
   * False if the node's session is not open yet, if the node is too old for this cluster, or if it lacks the handler,
   * as a node of the previous version does for a new query.
   */
  isSupportedBy(client: NodeClient | undefined): boolean {
    return client?.supports(this.topic) === true;
  }

  /** True only if the node is connected, and does not handle this query. */
  isUnsupportedBy(client: NodeClient | undefined): boolean {
    return client !== undefined && !client.supports(this.topic);
  }

  /** Rejects with UNAVAILABLE, BAD_REQUEST or the signal's reason. */
  send(client: NodeClient | undefined, request: Request, signal: AbortSignal): Promise<Result> {
    if (client === undefined)
      return Promise.reject(new SkeinError("UNAVAILABLE", { reason: "the node is not connected" }));
    return client.sendQuery(this.topic, request, signal).then(this.#parseReply);
  }

  /** Returns the entry for the node's table of handlers. */
  handle(handler: (request: Request) => Promise<Reply>): Topics {
    // The cast is safe because nodes trust the leader, which serialized the same type.
    return { [this.topic]: (request) => handler(request as Request) };
  }
}
