import { type Envelope, getRecipient, getTypeName, isLocal } from "./envelope.ts";

export interface Selection {
  readonly to: number;
  readonly type?: string | undefined;
  /** Whether the messages are being dropped. Self-addressed messages are never dropped. */
  readonly drop?: boolean;
}

/** The in-flight messages, in send order. Only scenario commands deliver or drop them. */
export class Network {
  #inFlight: readonly Envelope[] = [];

  send(envelopes: readonly Envelope[]): void {
    this.#inFlight = [...this.#inFlight, ...envelopes];
  }

  has(selection: Selection): boolean {
    return this.#inFlight.some((envelope) => matches(envelope, selection));
  }

  take(selection: Selection): readonly Envelope[] {
    const taken = this.#inFlight.filter((envelope) => matches(envelope, selection));
    this.#inFlight = this.#inFlight.filter((envelope) => !matches(envelope, selection));
    return taken;
  }
}

function matches(envelope: Envelope, { to, type, drop = false }: Selection): boolean {
  if (getRecipient(envelope) !== to || (drop && isLocal(envelope))) return false;
  return type === undefined || getTypeName(envelope) === type;
}
