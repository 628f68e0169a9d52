import type { Random } from "../random.ts";

/** The target of a fault: a position in the current member list, or the current leader. */
export type Victim = number | "leader";

export type Fault =
  /**
   * Kills the target members and restarts them after `downMs`. If `againMs` is set, they are killed again that many
   * milliseconds after the restart.
   */
  | { readonly kind: "kill"; readonly victims: readonly Victim[]; readonly downMs: number; readonly againMs?: number }
  | { readonly kind: "stop"; readonly victims: readonly Victim[]; readonly forMs: number }
  /**
   * Partitions the victims from the other members. `deaf` blocks their incoming traffic, and `mute` blocks their
   * outgoing traffic.
   */
  | {
      readonly kind: "cut";
      readonly apart: readonly Victim[];
      readonly deaf: boolean;
      readonly mute: boolean;
      readonly forMs: number;
    }
  | { readonly kind: "reset"; readonly victim: Victim };

export interface Step {
  readonly afterMs: number;
  readonly fault: Fault;
}

/** Generates the random faults for one round. Every round kills at least one member. */
export function drawRound(random: Random, size: number): readonly Step[] {
  const otherFaults = Array.from({ length: random.below(3) }, () => drawFault(random, size));
  const faults = [...otherFaults, drawKill(random, size)];
  return faults.map((fault) => ({ afterMs: random.below(600), fault }));
}

function drawFault(random: Random, size: number): Fault {
  const forMs = 200 + random.below(2_500);
  switch (random.below(5)) {
    case 0:
      return { kind: "stop", victims: drawVictims(random, size), forMs };
    case 1:
      return { kind: "reset", victim: drawVictim(random, size) };
    case 2:
      return drawKill(random, size);
    default: {
      const deaf = random.chance(0.7);
      return { kind: "cut", apart: drawVictims(random, size), deaf, mute: !deaf || random.chance(0.7), forMs };
    }
  }
}

function drawKill(random: Random, size: number): Fault {
  const kill = { kind: "kill", victims: drawVictims(random, size), downMs: random.below(1_500) } as const;
  return random.chance(0.2) ? { ...kill, againMs: 30 + random.below(700) } : kill;
}

/** Usually picks one member, and occasionally several or all members. */
function drawVictims(random: Random, size: number): readonly Victim[] {
  const roll = random.next();
  if (roll < 0.7) return [drawVictim(random, size)];
  if (roll > 0.92) return Array.from({ length: size }, (_, at) => at);
  const first = random.below(size);
  return Array.from({ length: 1 + random.below(size - 1) }, (_, at) => (first + at) % size);
}

function drawVictim(random: Random, size: number): Victim {
  return random.chance(0.35) ? "leader" : random.below(size);
}
