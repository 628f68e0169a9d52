import { getErrorMessage } from "../../base/error.ts";
import { limits } from "../../base/limit.ts";
import type { skein } from "../../proto/gen/skein.js";

/** What the leader may ask this node: for each topic, a function from the question's JSON to the reply's. */
export type Topics = Readonly<Record<string, (body: unknown) => Promise<unknown>>>;

/** A larger message would end the session, and the leader would ask the same in the next one. */
const replyBytesMax = limits.workerMessageBytesMax - 1_024;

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
    const reply = Buffer.from(JSON.stringify((await answer(body)) ?? null));
    if (reply.length > replyBytesMax) return { id, error: `the reply is too large: ${reply.length} bytes` };
    return { id, body: reply };
  } catch (error) {
    return { id, error: getErrorMessage(error) };
  }
}
