import type { ConfigState } from "../../../core/types.ts";
import { checkInvariant } from "../invariant.ts";

interface KnownConfig {
  readonly index: number;
  readonly text: string;
}

/**
 * Checks configuration safety: all members have the same configuration at the same index, and quorums of successive
 * configurations overlap.
 */
export class ConfigCheck {
  readonly #known: KnownConfig[] = [];
  #newest: ConfigState | undefined;

  /** Checks the configuration that a member has after it applied a change. */
  checkApply(id: number, index: number, config: ConfigState): void {
    const text = JSON.stringify(config);
    const last = this.#known.at(-1);
    if (last !== undefined && last.index >= index) {
      const known = this.#known.find((other) => other.index === index);
      checkInvariant(
        known?.text === text,
        id,
        () => `at index ${index}, ${id} has configuration ${text}, but other members have ${known?.text}`,
      );
      return;
    }
    const before = this.#newest;
    checkInvariant(
      before === undefined || before.voters.length === 0 || quorumsIntersect(before, config),
      id,
      () => `disjoint quorums: ${last?.text} is followed by ${text}`,
    );
    this.#known.push({ index, text });
    this.#newest = config;
  }

  /** Checks that a snapshot contains the configuration that was in effect at the snapshot's index. */
  checkSnapshot(id: number, index: number, config: ConfigState): void {
    const known = this.#known.findLast((other) => other.index <= index);
    const text = JSON.stringify(config);
    checkInvariant(
      known?.text === text,
      id,
      () => `the snapshot at ${index} has configuration ${text}, not ${known?.text}`,
    );
  }
}

/** Returns true if every quorum of one configuration intersects every quorum of the other. */
function quorumsIntersect(left: ConfigState, right: ConfigState): boolean {
  const allVoters = [...new Set([left, right].flatMap(({ voters, outgoing }) => [...voters, ...outgoing]))];
  for (let chosen = 0; chosen < 2 ** allVoters.length; chosen += 1) {
    const subset = new Set(allVoters.filter((_, at) => (chosen & (1 << at)) !== 0));
    const complement = new Set(allVoters.filter((id) => !subset.has(id)));
    if (isQuorum(left, subset) && isQuorum(right, complement)) return false;
  }
  return true;
}

/** This function deliberately does not share the core's quorum logic, so that it is an independent check. */
export function isQuorum(config: ConfigState, members: ReadonlySet<number>): boolean {
  const majority = (voters: readonly number[]): boolean =>
    voters.length === 0 || voters.filter((id) => members.has(id)).length * 2 > voters.length;
  return majority(config.voters) && majority(config.outgoing);
}
