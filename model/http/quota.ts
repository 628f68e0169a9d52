import { stackLabel } from "../labels/affinity.ts";
import type { ServiceSpec } from "../service/spec.ts";

/**
 * Returns the party whose share of the ingress a service's routes use: "stack NAME", or "service NAME" for a service
 * outside any stack.
 */
export function getQuotaOwner({ Name, Labels }: Pick<ServiceSpec, "Name" | "Labels">): string {
  const stack = Labels[stackLabel] ?? "";
  return stack === "" ? `service ${Name}` : `stack ${stack}`;
}
