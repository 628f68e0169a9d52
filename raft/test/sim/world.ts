import type { Message } from "../../core/types.ts";
import type { Random } from "../random.ts";
import type { Agenda } from "./agenda.ts";
import type { Checks } from "./checks/checks.ts";
import type { Climate } from "./climate.ts";
import type { Counts } from "./counts.ts";
import type { StoredSnapshot } from "./disk.ts";
import type { Trace } from "./trace.ts";

/** The context shared by all parts of a simulation. */
export interface World {
  readonly climate: Climate;
  readonly random: Random;
  readonly agenda: Agenda;
  readonly trace: Trace;
  readonly counts: Counts;
  readonly checks: Checks;
  /** True during the fault phase, until the cluster is healed. */
  readonly troubled: boolean;
  /** Checks that a replaced leader no longer serves lease reads. */
  judgeLeases(): void;
  note(what: string, who: number, detail?: string | number | Message): void;
  send(message: Message): void;
  /** Sends a snapshot. The sender is always notified of the result, possibly late. */
  ship(shipment: Shipment): void;
}

export interface Shipment {
  readonly message: Message & { readonly kind: "snapshot" };
  readonly snapshot: StoredSnapshot;
  readonly ended: (delivered: boolean) => void;
}
