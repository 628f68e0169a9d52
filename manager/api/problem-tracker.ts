import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { TableName, View } from "../../model/cluster/view.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import { listUsedFiles } from "../../model/service/used-files.ts";
import type { ServiceId } from "../../model/shared/id.ts";
import { fileKinds } from "../../model/stack/file-versions.ts";
import { features } from "../features/registry.ts";
import { findNodeProblems, findServiceProblems, sortBySeverity } from "../problems/problem.ts";
import type { CommittedChange } from "./backend.ts";

/** All rows are re-evaluated at this interval, because some problems arise from the passage of time alone. */
const fullScanIntervalMs = 10_000;

const clusterTables: readonly TableName[] = ["node", "stack", "secret", "config"];

/**
 * Tracks cluster problems incrementally for a client that polls after every change. Only the changed rows are
 * re-evaluated.
 */
export class ProblemTracker {
  readonly #changedServices = new Set<ServiceId>();
  #hasClusterChanges = false;
  #nodeProblems: readonly Problem[] = [];
  /** Contains only services that have problems. */
  #serviceProblems = new Map<ServiceId, readonly Problem[]>();
  #view: View | undefined;
  #lastFullScanAt = 0;

  /** Whether a change since the last `read` may have changed the problems. */
  get isOutdated(): boolean {
    return (
      this.#hasClusterChanges || this.#changedServices.size > 0 || this.#lastFullScanAt === Number.NEGATIVE_INFINITY
    );
  }

  add({ change, before }: CommittedChange): void {
    if (features.some(({ problemTables }) => problemTables?.includes(change.table)))
      this.#lastFullScanAt = Number.NEGATIVE_INFINITY;
    if (clusterTables.includes(change.table)) this.#hasClusterChanges = true;
    // An update can complete or undo the rotation of a secret or config.
    if (change.table === "service" && [change.row, before].some(usesFiles)) this.#hasClusterChanges = true;
    if (change.table === "service") this.#changedServices.add(change.row?.id ?? (change.id as ServiceId)); // The cast is safe because this is a service change.
    const row = change.row ?? before;
    if (row !== undefined && "serviceId" in row) this.#changedServices.add(row.serviceId);
  }

  /** Returns the current problems. `rows` is the full cluster state, and `view` is the part visible to the client. */
  read(rows: View, view: View, now: Instant): readonly Problem[] {
    const isFullScan = rows !== this.#view || Math.abs(now - this.#lastFullScanAt) >= fullScanIntervalMs;
    if (isFullScan) {
      this.#view = rows;
      this.#lastFullScanAt = now;
      this.#serviceProblems = new Map();
      for (const service of view.services())
        this.#setServiceProblems(service.id, findServiceProblems(view, service, now));
    } else {
      for (const id of this.#changedServices) {
        const service = view.service(id);
        this.#setServiceProblems(id, service === undefined ? [] : findServiceProblems(view, service, now));
      }
    }
    if (isFullScan || this.#hasClusterChanges) this.#nodeProblems = findNodeProblems(view, now);
    this.#changedServices.clear();
    this.#hasClusterChanges = false;
    return sortBySeverity([...this.#nodeProblems, ...[...this.#serviceProblems.values()].flat()]);
  }

  #setServiceProblems(id: ServiceId, problems: readonly Problem[]): void {
    if (problems.length === 0) this.#serviceProblems.delete(id);
    else this.#serviceProblems.set(id, problems);
  }
}

function usesFiles(row: CommittedChange["before"]): boolean {
  const service = row as Service | undefined; // The cast is safe because the caller has checked the table.
  return (
    service !== undefined && fileKinds.some((kind) => listUsedFiles(getRequestedService(service).spec, kind).size > 0)
  );
}
