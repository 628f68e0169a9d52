import type { Instant } from "../../../base/clock.ts";
import type { ServiceId } from "../../../base/id.ts";
import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { CommittedChange } from "../port.ts";
import { problemsOfNodes, problemsOfService, worstFirst } from "./problem.ts";

/** Some problems begin because nothing happens. So all rows are looked at again after this time. */
const everythingMs = 10_000;

/** What is wrong, for a reader who asks after every change: only what was written since is looked at again. */
export class FollowedProblems {
  readonly #services = new Set<ServiceId>();
  #hasNodes = false;
  #ofNodes: readonly Problem[] = [];
  /** Only services with problems. */
  #ofServices = new Map<ServiceId, readonly Problem[]>();
  #view: View | undefined;
  #everythingAt = 0;

  add({ change, before }: CommittedChange): void {
    if (change.table === "node") this.#hasNodes = true;
    if (change.table === "service") this.#services.add(change.row?.id ?? (change.id as ServiceId)); // It is the row's id.
    const row = change.row ?? before;
    if (change.table === "task" && row !== undefined && "serviceId" in row) this.#services.add(row.serviceId);
  }

  /** `rows` are those that were written to, and `view` is what the reader sees of them. */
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
