import { messageOf } from "../../base/error.ts";
import type { skein } from "../../proto/gen/skein.js";

/** What the leader may ask this node: for each topic, a function from the question's JSON to the reply's. */
export type Topics = Readonly<Record<string, (body: unknown) => Promise<unknown>>>;

/** Never rejects: the reply tells of a failure. */
export async function replyTo(
  question: skein.v1.Question.$Properties,
  topics: Topics,
): Promise<skein.v1.Reply.$Properties> {
  const id = question.id ?? 0;
  try {
    const answer = topics[question.topic ?? ""];
    if (answer === undefined) return { id, error: `this node cannot be asked about ${question.topic}` };
    const body: unknown = JSON.parse(Buffer.from(question.body ?? []).toString());
    return { id, body: Buffer.from(JSON.stringify((await answer(body)) ?? null)) };
  } catch (error) {
    return { id, error: messageOf(error) };
  }
}
