import type { NodeEncryption } from "../../../model/network/encryption.ts";
import type { PeerItem } from "../../../model/task/assignment.ts";
import type { DesiredDataPlane } from "../../desired-state.ts";

type Report = Pick<NodeEncryption, "phase" | "unreachedPeers">;
type Applied = Pick<DesiredDataPlane, "self" | "peers">;

const maxReportedPeers = 8;

/** Tracks the phase of encryption that this node has applied, and probes the other nodes in the first phase. */
export class PhaseReport {
  readonly #probe: (peer: PeerItem) => Promise<boolean>;
  readonly #onChange: () => void;
  #report: Report = {};
  #applied: Applied | undefined;
  #isProbing = false;

  constructor(probe: (peer: PeerItem) => Promise<boolean>, onChange: () => void) {
    this.#probe = probe;
    this.#onChange = onChange;
  }

  get current(): Report {
    return this.#report;
  }

  /** Call this after the kernel has been updated. */
  setApplied(applied: Applied): void {
    this.#applied = applied;
    const phase = applied.self.encryption?.phase;
    if (phase !== "probing") this.#set(phase === undefined ? {} : { phase });
  }

  /** Runs a round of probes if the phase needs one. Call this regularly. Never rejects. */
  async probe(): Promise<void> {
    const applied = this.#applied;
    if (this.#isProbing || applied?.self.encryption?.phase !== "probing") return;
    this.#isProbing = true;
    const results = await Promise.all(applied.peers.map((peer) => this.#probe(peer).catch(() => false)));
    this.#isProbing = false;
    if (this.#applied?.self.encryption?.phase !== "probing") return;
    const unreachedPeers = applied.peers.filter((_, index) => !results[index]).map(({ nodeId }) => nodeId);
    this.#set({ phase: "probing", unreachedPeers: unreachedPeers.slice(0, maxReportedPeers) });
  }

  #set(report: Report): void {
    if (JSON.stringify(report) === JSON.stringify(this.#report)) return;
    this.#report = report;
    this.#onChange();
  }
}
