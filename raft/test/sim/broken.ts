/** A violation of a Raft guarantee, which aborts the simulation. */
export class InvariantViolation extends Error {
  readonly who: number;

  constructor(who: number, message: string) {
    super(message);
    this.name = "Broken";
    this.who = who;
  }
}

/** Throws if the condition is false. The message is built lazily. */
export function checkInvariant(holds: boolean, who: number, message: () => string): asserts holds {
  if (!holds) throw new InvariantViolation(who, message());
}
