import { setImmediate, setTimeout } from "node:timers/promises";
import type { Clock, Instant } from "../../base/clock.ts";
import type { NodeId } from "../../base/id.ts";
import { abortable } from "../../base/io/abortable.ts";
import { wait } from "../../base/io/wait.ts";
import { parseCurrentUsage, parsePastUsage } from "../../model/parse/usage-message.ts";
import { getStepAt, minuteMs, spans, UsageHistory } from "../../model/usage/history.ts";
import { buildUsage } from "../../model/usage/track.ts";
import type { CurrentUsage, MachineUsage, Span, Usage, UsageChart } from "../../model/usage/usage.ts";
import type { UsagePort, UsageSubject } from "../api/usage-port.ts";
import type { Questions } from "./questions.ts";

type Asked = Pick<Questions, "knows" | "ask">;

export interface CollectorPort {
  readonly nodes: () => readonly NodeId[];
  /** Undefined while the node has no session. Each session has an object of its own. */
  readonly questionsOf: (node: NodeId) => Asked | undefined;
  readonly clock: Pick<Clock, "now">;
  readonly signal: AbortSignal;
}

/** The leader's copy of one node's history. */
interface Copy {
  readonly history: UsageHistory;
  /** The node's time at its last reply, and how far that was ahead of the leader's. */
  readonly now: Instant;
  readonly aheadMs: number;
  readonly machine: MachineUsage;
}

/** Nodes measure at the end of each minute, and are asked so much later. */
const lagMs = 3_000;
const replyMs = 5_000;
const historyMs = 10 * minuteMs;
/** Questions are sent in groups, so that thousands of replies do not keep the leader from its turns. */
const group = { nodes: 25, pauseMs: 25 } as const;
const seriesAtOnce = 100;

/**
 * Copies the nodes' histories into the leader's memory once a minute, so that they can still be read when a node is lost.
 * A new leader has none, and gets the whole day with its first question.
 */
export class UsageCollector implements UsagePort {
  readonly #port: CollectorPort;
  readonly #copies = new Map<NodeId, Copy>();
  /** Each session is asked once a minute, however many read. */
  readonly #asked = new WeakMap<Asked, { readonly minute: number; readonly done: Promise<void> }>();
  /** Sessions whose history is in transit. A day's history can take minutes on a slow link, and is not requested again meanwhile. */
  readonly #copying = new WeakSet<Asked>();

  constructor(port: CollectorPort) {
    this.#port = port;
  }

  /** Runs until the signal. */
  async run(): Promise<void> {
    const { clock, signal } = this.#port;
    while (!signal.aborted) {
      await wait(minuteMs - ((clock.now() - lagMs) % minuteMs) + 250, signal).catch(() => undefined); // Aborted.
      await this.collect();
    }
  }

  /** Asks all nodes for their news, and forgets what is older than a day. */
  async collect(): Promise<void> {
    await this.#update(this.#port.nodes());
    for (const [node, { history, now, aheadMs }] of this.#copies) {
      const there = this.#port.clock.now() + aheadMs;
      if (there - now > spans.day.steps * spans.day.stepMs) this.#copies.delete(node);
      else history.expire(there);
    }
  }

  async current(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, CurrentUsage>> {
    const found = new Map<NodeId, CurrentUsage>();
    await this.#each(nodes, "usage", async (node, questions) => {
      found.set(node, parseCurrentUsage(await this.#ask(questions, "usage", null)));
    });
    return found;
  }

  async machines(): Promise<ReadonlyMap<NodeId, MachineUsage>> {
    await this.#update(this.#port.nodes());
    const reached = [...this.#copies].filter(([node]) => this.#port.questionsOf(node)?.knows("usage-history"));
    return new Map(reached.map(([node, { machine }]) => [node, machine]));
  }

  async chart(subject: UsageSubject, span: Span): Promise<UsageChart> {
    const { stepMs, steps: length } = spans[span];
    const first = getStepAt(span, this.#port.clock.now() - lagMs) - length;
    const isSum = "service" in subject;
    await this.#update(isSum ? this.#port.nodes() : [subject.node]);
    const steps = Array.from({ length }, (): Usage | null => null);
    let added = 0;
    for (const [node, { history, aheadMs }] of this.#copies) {
      if (!isSum && node !== subject.node) continue;
      for (const series of history.series()) {
        if (isSum ? series.service !== subject.service : series.task !== (subject.task ?? "")) continue;
        for (const [at, sum] of steps.entries()) {
          const sample = series[span].get(first + at + Math.round(aheadMs / stepMs));
          if (sample === undefined) continue;
          // A task counts for the part of the step in which it ran. Otherwise each update would double the sum.
          const share = isSum ? Math.min(1, (sample.minutes * minuteMs) / stepMs) : 1;
          steps[at] = buildUsage((measure) => (sum?.[measure] ?? 0) + sample.usage[measure] * share);
        }
        if (++added % seriesAtOnce === 0) await setImmediate();
      }
    }
    const rounded = steps.map((step) => step && buildUsage((measure) => Number(step[measure].toPrecision(3))));
    return { from: first * stepMs, stepMs, steps: rounded };
  }

  #update(nodes: readonly NodeId[]): Promise<void> {
    return this.#each(nodes, "usage-history", (node, questions) => {
      const minute = getStepAt("hour", this.#port.clock.now() - lagMs);
      const known = this.#asked.get(questions);
      if (known !== undefined && (known.minute === minute || this.#copying.has(questions))) return known.done;
      this.#copying.add(questions);
      const copy = this.#copy(node, questions).finally(() => this.#copying.delete(questions));
      // Readers do not wait long, but a late reply is still stored.
      const done = abortable(copy, AbortSignal.timeout(replyMs));
      this.#asked.set(questions, { minute, done });
      return done;
    });
  }

  async #copy(node: NodeId, questions: Asked): Promise<void> {
    const { history = new UsageHistory(), now: since = 0 } = this.#copies.get(node) ?? {};
    const reply = await questions.ask("usage-history", since, AbortSignal.timeout(historyMs));
    const { now, machine, series } = parsePastUsage(reply);
    history.merge(now, series);
    this.#copies.set(node, { history, now, machine, aheadMs: now - this.#port.clock.now() });
  }

  #ask(questions: Asked, topic: string, body: unknown): Promise<unknown> {
    // The question also ends with its session, and so with the leadership.
    return questions.ask(topic, body, AbortSignal.timeout(replyMs));
  }

  /** A node that cannot be asked, or gives no usable reply, is left out. */
  async #each(
    nodes: readonly NodeId[],
    topic: string,
    ask: (node: NodeId, questions: Asked) => Promise<void>,
  ): Promise<void> {
    const asked: Promise<void>[] = [];
    for (const node of nodes) {
      const questions = this.#port.questionsOf(node);
      if (questions?.knows(topic) !== true) continue;
      asked.push(ask(node, questions).catch(() => undefined));
      if (asked.length % group.nodes > 0) continue;
      await Promise.race([Promise.all(asked.slice(-group.nodes)), setTimeout(group.pauseMs)]);
    }
    await Promise.all(asked);
  }
}
