import { SkeinError } from "../../base/error.ts";
import { abortable } from "../../base/io/abortable.ts";
import { parseReplyJson, sanitizeText } from "../../model/parse/node-message.ts";
import type { skein } from "../../proto/gen/skein.js";

type Question = skein.v1.Question.$Properties;
type Reply = skein.v1.Reply.$Properties;

/** The leader's questions to one node, over that node's session. Questions and replies are JSON. */
export class Questions {
  readonly #send: (question: Question) => void;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #topics: readonly string[] = [];
  #lastId = 0;

  constructor(send: (question: Question) => void) {
    this.#send = send;
  }

  /** Called with the topics that the node's hello names. */
  open(topics: readonly string[]): void {
    this.#topics = topics;
  }

  /** False if the node's version does not know the topic, and outside of the session. */
  knows(topic: string): boolean {
    return this.#topics.includes(topic);
  }

  /** The node's reply, for the caller to check. Throws UNAVAILABLE, BAD_REQUEST, or the signal's reason. */
  async ask(topic: string, body: unknown, signal: AbortSignal): Promise<unknown> {
    if (!this.knows(topic)) {
      throw new SkeinError("UNAVAILABLE", { reason: `the node cannot be asked about ${topic}: upgrade its skeind` });
    }
    const id = ++this.#lastId;
    const { promise, resolve } = Promise.withResolvers<Reply>();
    this.#waiting.set(id, resolve);
    try {
      this.#send({ id, topic, body: Buffer.from(JSON.stringify(body ?? null)) });
      const reply = await abortable(promise, signal);
      if (reply.error) throw new SkeinError("UNAVAILABLE", { reason: sanitizeText(reply.error) });
      return parseReplyJson(reply.body ?? new Uint8Array());
    } finally {
      this.#waiting.delete(id);
    }
  }

  /** A reply that nobody waits for is dropped. */
  take(reply: Reply): void {
    this.#waiting.get(reply.id ?? 0)?.(reply);
  }

  close(): void {
    this.#topics = [];
    for (const resolve of this.#waiting.values()) resolve({ error: "the node is not reachable any more" });
  }
}
