import type { Instant } from "../../../base/clock.ts";
import type { NodeId } from "../../../base/id.ts";
import type { ManagerBackend } from "../../api/backend.ts";
import type { IndexedView } from "../../store/reads.ts";

/** The parts of the leader that the backup loop uses. */
export interface BackupPort extends Pick<ManagerBackend, "submit" | "queryClientOf" | "snapshot"> {
  readonly self: NodeId;
  readonly view: () => IndexedView;
  /** Returns the time that the leader uses for planning. This time can differ from the wall clock. */
  readonly now: () => Instant;
  readonly log: (message: string, details: Readonly<Record<string, string>>) => void;
  /** Aborts when leadership is lost. */
  readonly signal: AbortSignal;
}
