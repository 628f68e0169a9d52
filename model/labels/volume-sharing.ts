import type { ServiceSpec } from "../service/spec.ts";

export const volumeSharingLabel = "skein.volume-sharing";

/** Whether the user has declared that several containers may write to the service's data at the same time. */
export function isDataShareable({ Labels }: Pick<ServiceSpec, "Labels">): boolean {
  return Labels[volumeSharingLabel] === "on";
}
