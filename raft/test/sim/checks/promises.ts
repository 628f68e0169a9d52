import type { Message } from "../../../core/types.ts";
import { must } from "../broken.ts";
import type { Disk } from "../disk.ts";

/**
 * Checks that votes and acknowledgements are durable before they are sent, and that no member votes twice in a term.
 */
export class PromiseCheck {
  readonly #votes = new Map<number, number>();

  /** `lastTerm` is the term of the last acknowledged entry in the member's in-memory log. */
  leaves(message: Message, disk: Disk, lastTerm: number | undefined): void {
    switch (message.kind) {
      case "vote":
        this.#voted(message.from, message.term, message.from);
        break;
      case "vote-reply":
        if (!message.reject) this.#granted(message, disk);
        break;
      case "append-reply":
        if (!message.reject) this.#acknowledged(message, disk, lastTerm);
        break;
      default:
    }
  }

  #granted(reply: Message, disk: Disk): void {
    const { from, to, term } = reply;
    this.#voted(from, term, to);
    const { hard } = disk.durable;
    const kept = hard.term > term || (hard.term === term && hard.vote === to);
    must(
      kept,
      from,
      () => `${from} votes for ${to} in term ${term}, but its disk has vote ${hard.vote} in term ${hard.term}`,
    );
  }

  #voted(voter: number, term: number, candidate: number): void {
    const key = term * 64 + voter;
    const before = this.#votes.get(key);
    this.#votes.set(key, candidate);
    must(
      before === undefined || before === candidate,
      voter,
      () => `${voter} votes for ${before} and for ${candidate} in term ${term}`,
    );
  }

  #acknowledged(reply: Message & { readonly index: number }, disk: Disk, lastTerm: number | undefined): void {
    const { from, index, term } = reply;
    const { durable, snapshot } = disk;
    if (index === 0 || (snapshot?.mark.index ?? 0) >= index) return;
    must(disk.term >= term, from, () => `${from} responds in term ${term}, but its disk has term ${disk.term}`);
    // A later leader may have overwritten the entry in the same write, which makes this acknowledgement irrelevant.
    if (disk.term > term) return;
    const kept = durable.termAt(index);
    must(
      kept !== undefined && (lastTerm === undefined || kept === lastTerm),
      from,
      () => `${from} acknowledges ${index}@${lastTerm}, but its disk has ${kept ?? "nothing"}`,
    );
  }
}
