import type { Labels } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import { listVisibleServices } from "../rows.ts";

/** Whether the service gets its own series. A preview gets none, so that no alerting rule needs to exclude previews. */
export function isMonitored(view: View, serviceLabels: Labels): boolean {
  return findPreview(view, serviceLabels) === undefined;
}

export function listMonitoredServices(view: View): readonly Service[] {
  return listVisibleServices(view).filter(({ spec }) => isMonitored(view, spec.Labels));
}
