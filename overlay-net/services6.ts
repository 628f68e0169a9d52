import type { ServiceItem } from "../model/assignment.ts";
import type { DesiredNetwork } from "./desired.ts";
import { ipv6In } from "./dual-stack.ts";

/** The services of a dual-stack network once more, with IPv6 addresses; none for other networks. */
export function servicesOverIpv6({ ipv6, services }: DesiredNetwork): readonly ServiceItem[] {
  if (ipv6 === undefined) return [];
  const counterpart = ipv6In(ipv6.addressing);
  return services.map(({ virtualIp: ipv4, ...service }) => {
    const virtualIp = ipv4 && counterpart(ipv4);
    const backends = service.backends.flatMap((backend) => {
      const address = counterpart(backend.address);
      return address === undefined ? [] : [{ ...backend, address }];
    });
    return { ...service, backends, ...(virtualIp && { virtualIp }) };
  });
}
