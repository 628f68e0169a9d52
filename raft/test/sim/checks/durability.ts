import type { Message } from "../../../core/types.ts";
import type { Disk } from "../disk.ts";
import { checkInvariant } from "../invariant.ts";

/**
 * Checks that votes and acknowledgements are durable before they are sent, and that no member votes twice in a term.
 */
export class DurabilityCheck {
  readonly #votes = new Map<number, number>();

  /**
   * Checks an outgoing message. `lastTerm` is the term of the last acknowledged entry in the member's in-memory log.
   */
  checkSend(message: Message, disk: Disk, lastTerm: number | undefined): void {
    switch (message.kind) {
      case "vote":
        this.#recordVote(message.from, message.term, message.from);
        break;
      case "vote-reply":
        if (!message.reject) this.#checkVoteGrant(message, disk);
        break;
      case "append-reply":
        if (!message.reject) this.#checkAcknowledgement(message, disk, lastTerm);
        break;
      default:
    }
  }

  #checkVoteGrant(reply: Message, disk: Disk): void {
    const { from, to, term } = reply;
    this.#recordVote(from, term, to);
    const { hard } = disk.durable;
    const kept = hard.term > term || (hard.term === term && hard.vote === to);
    checkInvariant(
      kept,
      from,
      () => `${from} votes for ${to} in term ${term}, but its disk has vote ${hard.vote} in term ${hard.term}`,
    );
  }

  #recordVote(voter: number, term: number, candidate: number): void {
    const key = term * 64 + voter;
    const before = this.#votes.get(key);
    this.#votes.set(key, candidate);
    checkInvariant(
      before === undefined || before === candidate,
      voter,
      () => `${voter} votes for ${before} and for ${candidate} in term ${term}`,
    );
  }

  #checkAcknowledgement(reply: Message & { readonly index: number }, disk: Disk, lastTerm: number | undefined): void {
    const { from, index, term } = reply;
    const { durable, snapshot } = disk;
    if (index === 0 || (snapshot?.mark.index ?? 0) >= index) return;
    checkInvariant(
      disk.term >= term,
      from,
      () => `${from} responds in term ${term}, but its disk has term ${disk.term}`,
    );
    // Skip the check if the disk already has a later term. The leader of that term may have overwritten the entry in
    // the same write, which makes this acknowledgement irrelevant.
    if (disk.term > term) return;
    const kept = durable.termAt(index);
    checkInvariant(
      kept !== undefined && (lastTerm === undefined || kept === lastTerm),
      from,
      () => `${from} acknowledges ${index}@${lastTerm}, but its disk has ${kept ?? "nothing"}`,
    );
  }
}
