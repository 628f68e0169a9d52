import type { Instant } from "../../../base/clock.ts";
import type { ServiceId } from "../../../base/id.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { CommittedChange } from "../port.ts";
import { problemsOfNodes, problemsOfService, worstFirst } from "./problem.ts";

/** All rows are re-evaluated at this interval, because some problems arise from the passage of time alone. */
const everythingMs = 10_000;

/**
 * Tracks cluster problems incrementally for a client that polls after every change. Only the changed rows are
 * re-evaluated.
 */
export class FollowedProblems {
  readonly #services = new Set<ServiceId>();
  #hasNodes = false;
  #ofNodes: readonly Problem[] = [];
  /** Contains only services that have problems. */
  #ofServices = new Map<ServiceId, readonly Problem[]>();
  #view: View | undefined;
  #everythingAt = 0;

  add({ change, before }: CommittedChange): void {
    if (change.table === "node") this.#hasNodes = true;
    if (change.table === "service") this.#services.add(change.row?.id ?? (change.id as ServiceId)); // The cast is safe because this is a service change.
    const row = change.row ?? before;
    if (change.table === "task" && row !== undefined && "serviceId" in row) this.#services.add(row.serviceId);
  }

  /** Returns the current problems. `rows` is the full cluster state, and `view` is the part visible to the client. */
  read(rows: View, view: View, now: Instant): readonly Problem[] {
    const isEverything = rows !== this.#view || now - this.#everythingAt >= everythingMs;
    if (isEverything) {
      this.#view = rows;
      this.#everythingAt = now;
      this.#ofServices = new Map();
      for (const service of view.services()) this.#note(service.id, problemsOfService(view, service, now));
    } else {
      for (const id of this.#services) {
        const service = view.service(id);
        this.#note(id, service === undefined ? [] : problemsOfService(view, service, now));
      }
    }
    if (isEverything || this.#hasNodes) this.#ofNodes = problemsOfNodes(view, now);
    this.#services.clear();
    this.#hasNodes = false;
    return worstFirst([...this.#ofNodes, ...[...this.#ofServices.values()].flat()]);
  }

  #note(id: ServiceId, problems: readonly Problem[]): void {
    if (problems.length === 0) this.#ofServices.delete(id);
    else this.#ofServices.set(id, problems);
  }
}
