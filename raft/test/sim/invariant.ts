/** A violation of a Raft guarantee, which aborts the simulation. */
export class InvariantViolation extends Error {
  readonly memberId: number;

  constructor(memberId: number, message: string) {
    super(message);
    this.name = "Broken";
    this.memberId = memberId;
  }
}

/** Throws if the condition is false. The message is built lazily. */
export function checkInvariant(holds: boolean, memberId: number, message: () => string): asserts holds {
  if (!holds) throw new InvariantViolation(memberId, message());
}
