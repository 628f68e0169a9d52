/** A violation of a Raft guarantee, which aborts the simulation. */
export class Broken extends Error {
  readonly who: number;

  constructor(who: number, what: string) {
    super(what);
    this.name = "Broken";
    this.who = who;
  }
}

/** Throws if the condition is false. The message is built lazily. */
export function must(holds: boolean, who: number, what: () => string): asserts holds {
  if (!holds) throw new Broken(who, what());
}
