import type { View } from "../../../model/cluster/view.ts";

/** The whole cluster state, and the part of it that a caller may see. */
export interface ClusterViews {
  readonly all: View;
  readonly visible: View;
}
