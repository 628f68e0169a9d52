import { abortable } from "../../../base/io/abortable.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import { findUnsupportedWork } from "../../../model/node/version.ts";
import { parseReplyJson, sanitizeText } from "../../../model/parse/node-message.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { skein } from "../../../proto/gen/skein.js";

type Query = skein.v1.Question.$Properties;
type Reply = skein.v1.Reply.$Properties;

/** Sends the leader's queries to a node over its session. Queries and replies are JSON. */
export class NodeQueryClient {
  readonly #send: (question: Query) => void;
  readonly #pending = new Map<number, (reply: Reply) => void>();
  #topics: readonly string[] = [];
  #description: NodeDescription | undefined;
  #lastId = 0;

  constructor(send: (question: Query) => void) {
    this.#send = send;
  }

  /** Called with the topics listed in the node's Hello message. */
  open(topics: readonly string[], description?: NodeDescription): void {
    this.#description = description;
    this.#topics = topics;
  }

  /** False if the node's version does not support the topic, or if the session is not open. */
  supports(topic: string): boolean {
    return this.#topics.includes(topic);
  }

  /**
   * Returns the node's reply, which the caller must validate. Throws UNAVAILABLE, PRECONDITION, BAD_REQUEST, or the signal's reason.
   */
  async sendQuery(topic: string, body: unknown, signal: AbortSignal): Promise<unknown> {
    if (!this.supports(topic)) {
      throw new SkeinError("UNAVAILABLE", {
        reason: `the node does not support ${topic} queries: upgrade skeind on that node`,
      });
    }
    const reason = findUnsupportedWork(this.#description, body);
    if (reason !== undefined) throw new SkeinError("PRECONDITION", { reason });
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers<Reply>();
    this.#pending.set(id, resolve);
    try {
      this.#send({ id, topic, body: Buffer.from(JSON.stringify(body ?? null)) });
      const reply = await abortable(promise, signal);
      if (reply.error) throw new SkeinError("UNAVAILABLE", { reason: sanitizeText(reply.error) });
      return parseReplyJson(reply.body ?? new Uint8Array());
    } finally {
      this.#pending.delete(id);
    }
  }

  /** Ignores a reply that has no pending query. */
  handleReply(reply: Reply): void {
    this.#pending.get(reply.id ?? 0)?.(reply);
  }

  close(): void {
    this.#topics = [];
    for (const resolve of this.#pending.values()) resolve({ error: "the node is no longer reachable" });
  }
}
