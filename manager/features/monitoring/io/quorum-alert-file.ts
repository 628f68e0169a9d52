import { readFile, rm } from "node:fs/promises";
import type { Instant } from "../../../../base/clock.ts";
import { replaceFile } from "../../../../base/io/replace-file.ts";
import { getField } from "../../../../base/json.ts";
import type { ClusterId } from "../../../../model/shared/id.ts";

/** A quorum loss alert that this manager has sent, and for which it has not yet sent the resolution. */
export interface SentQuorumAlert {
  readonly since: Instant;
  readonly alertIds: readonly string[];
}

/**
 * Stores the sent alert on the local disk, because Raft cannot store anything without a quorum. A recovery usually
 * restarts the manager, for example with `--force-new-cluster`, and the alert must still be resolved afterwards.
 */
export class QuorumAlertFile {
  readonly #path: string;
  readonly #clusterId: ClusterId;

  constructor(path: string, clusterId: ClusterId) {
    this.#path = path;
    this.#clusterId = clusterId;
  }

  /** Returns undefined if the file is missing, is invalid, or belongs to another cluster. */
  async load(): Promise<SentQuorumAlert | undefined> {
    const stored: unknown = await readFile(this.#path, "utf8")
      .then(JSON.parse)
      .catch(() => undefined);
    const [since, alertIds] = [getField(stored, "since"), getField(stored, "alertIds")];
    const isValid = getField(stored, "clusterId") === this.#clusterId && typeof since === "number";
    return isValid && Array.isArray(alertIds) ? { since, alertIds: alertIds.map(String) } : undefined;
  }

  save(sent: SentQuorumAlert | undefined): Promise<void> {
    if (sent === undefined) return rm(this.#path, { force: true });
    return replaceFile(this.#path, JSON.stringify({ clusterId: this.#clusterId, ...sent }));
  }
}
