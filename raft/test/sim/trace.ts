import type { Message } from "../../core/types.ts";

/** A recorded event. It is formatted lazily. */
interface TraceEvent {
  readonly at: number;
  readonly action: string;
  readonly memberId: number;
  readonly detail: Detail;
}

type Detail = string | number | Message | undefined;

const recentCount = 40;

/** Records the most recent events of a run for debugging, and a hash of all events. */
export class Trace {
  readonly #recent: TraceEvent[] = [];
  readonly #sink: ((line: string) => void) | undefined;
  readonly #codes = new Map<string, number>();
  #count = 0;
  #hash = 0x811c9dc5;

  constructor(sink: ((line: string) => void) | undefined) {
    this.#sink = sink;
  }

  note(at: number, action: string, memberId: number, detail?: Detail): void {
    const event = { at, action, memberId, detail };
    this.#recent[this.#count % recentCount] = event;
    this.#count += 1;
    this.#mix(at);
    this.#mix(this.#code(action));
    this.#mix(memberId);
    if (typeof detail === "number") this.#mix(detail);
    else if (typeof detail === "object") this.#mixMessage(detail);
    this.#sink?.(formatEvent(event));
  }

  /** A hash of all events. Two runs with the same events have the same hash. */
  get hash(): number {
    return this.#hash >>> 0;
  }

  get count(): number {
    return this.#count;
  }

  last(): readonly string[] {
    const split = this.#count % recentCount;
    const inOrder =
      this.#count < recentCount ? this.#recent : [...this.#recent.slice(split), ...this.#recent.slice(0, split)];
    return inOrder.map(formatEvent);
  }

  #mixMessage(message: Message): void {
    this.#mix(message.from * 64 + message.to);
    this.#mix(message.term);
    this.#mix(this.#code(message.kind));
    if (message.kind === "append") {
      this.#mix(message.previousIndex);
      this.#mix(message.entries.length);
    } else if (message.kind === "append-reply") {
      this.#mix(message.index);
    }
  }

  #mix(value: number): void {
    this.#hash = Math.imul(this.#hash ^ (value & 0xffff_ffff), 0x01000193);
    this.#hash ^= this.#hash >>> 15;
  }

  #code(word: string): number {
    let code = this.#codes.get(word);
    if (code === undefined) {
      code = 17;
      for (const letter of word) code = Math.imul(code, 31) + letter.charCodeAt(0);
      this.#codes.set(word, code);
    }
    return code;
  }
}

function formatEvent({ at, action, memberId, detail }: TraceEvent): string {
  const prefix = `${String(at).padStart(7)} ms  ${memberId === 0 ? "-" : memberId}  ${action}`;
  if (detail === undefined) return prefix;
  return `${prefix} ${typeof detail === "object" ? formatMessage(detail) : detail}`;
}

/** Formats a message as one line. */
function formatMessage(message: Message): string {
  const head = `${message.from}->${message.to} ${message.kind} t${message.term}`;
  switch (message.kind) {
    case "append": {
      const { previousIndex, previousTerm, entries, commit } = message;
      const listed = entries.map((entry) => `${entry.index}@${entry.term}`).join(" ");
      return `${head} after ${previousIndex}@${previousTerm} commit ${commit} [${listed}]`;
    }
    case "append-reply": {
      const { index, reject, hintIndex, hintTerm } = message;
      return reject ? `${head} rejects ${index}, hint ${hintIndex}@${hintTerm}` : `${head} has ${index}`;
    }
    case "heartbeat":
      return `${head} commit ${message.commit} read ${message.read}`;
    case "heartbeat-reply":
      return `${head} read ${message.read}`;
    case "vote":
    case "pre-vote":
      return `${head} log ends ${message.lastIndex}@${message.lastTerm}${message.forced ? " forced" : ""}`;
    case "vote-reply":
    case "pre-vote-reply":
      return `${head} ${message.reject ? "no" : "yes"}`;
    case "snapshot":
      return `${head} ${message.snapshot.index}@${message.snapshot.term}`;
    case "timeout-now":
      return head;
  }
}
