import type { Message } from "../../core/types.ts";
import type { Random } from "../random.ts";
import type { Checks } from "./checks/checks.ts";
import type { Counts } from "./counts.ts";
import type { StoredSnapshot } from "./disk.ts";
import type { EventQueue } from "./event-queue.ts";
import type { FaultProfile } from "./fault-profile.ts";
import type { Trace } from "./trace.ts";

/** The context shared by all parts of a simulation. */
export interface SimContext {
  readonly profile: FaultProfile;
  readonly random: Random;
  readonly queue: EventQueue;
  readonly trace: Trace;
  readonly counts: Counts;
  readonly checks: Checks;
  /** True while faults are being injected. Set to false when all faults are repaired. */
  readonly faultsEnabled: boolean;
  /** Checks that a replaced leader no longer serves lease reads. */
  checkLeases(): void;
  note(action: string, memberId: number, detail?: string | number | Message): void;
  send(message: Message): void;
  /** Sends a snapshot. The sender is always notified of the result, although the notification may be delayed. */
  sendSnapshot(shipment: SnapshotTransfer): void;
}

export interface SnapshotTransfer {
  readonly message: Message & { readonly kind: "snapshot" };
  readonly snapshot: StoredSnapshot;
  readonly ended: (delivered: boolean) => void;
}
