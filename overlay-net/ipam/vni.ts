import { SkeinError } from "../../model/shared/error.ts";

/** The VXLAN identifier of the routing mesh. It is never allocated to a network. */
export const meshVni = 4_095;
/** The VXLAN identifier of the ingress network, the same as in Docker Swarm. */
export const ingressVni = 4_096;
const maxVni = 2 ** 24 - 1;

/** The lowest free VXLAN identifier above `ingressVni`, starting at `first`. Throws PRECONDITION if none is free. */
export function allocateVni(taken: ReadonlySet<number>, first = ingressVni + 1): number {
  for (let vni = first; vni <= maxVni; vni += 1) if (!taken.has(vni)) return vni;
  throw new SkeinError("PRECONDITION", { reason: "no VXLAN network identifier is left" });
}
