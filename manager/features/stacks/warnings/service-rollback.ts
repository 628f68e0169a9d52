import { stackLabel } from "../../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { createDraft } from "../../../store/draft.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { listServices } from "../history.ts";
import { listDataWarnings, type TransitionWarnings } from "./warnings.ts";

/** Returns the data warnings of a rollback of one service to `spec`. The service need not belong to a stack. */
export function listServiceRollbackWarnings(
  view: IndexedView,
  service: Service,
  spec: ServiceSpec,
): TransitionWarnings {
  const current = getRequestedService(service);
  const change = { name: spec.Name, before: current, after: { ...current, spec } };
  const stack = current.spec.Labels?.[stackLabel] ?? "";
  const unchanged = (stack === "" ? [] : listServices(view, stack))
    .filter(({ id }) => id !== service.id)
    .map((other) => ({ name: other.spec.Name, before: other, after: other }));
  const services = [change, ...unchanged].sort((left, right) => (left.name < right.name ? -1 : 1));
  const after = createDraft(view);
  after.put("service", change.after);
  return listDataWarnings({ stack, before: view, after, services, changed: [change] });
}
