import type { NamedTask, ServiceItem } from "../model/task/assignment.ts";
import type { DesiredNetwork } from "./desired.ts";
import { ipv6In } from "./dual-stack.ts";

/** Returns the services of a dual-stack network with their IPv6 addresses. Returns an empty list for other networks. */
export function servicesOverIpv6({ ipv6, services }: DesiredNetwork): readonly ServiceItem[] {
  if (ipv6 === undefined) return [];
  const counterpart = ipv6In(ipv6.addressing);
  const overIpv6 = (tasks: readonly NamedTask[]): readonly NamedTask[] =>
    tasks.flatMap((task) => {
      const address = counterpart(task.address);
      return address === undefined ? [] : [{ ...task, address }];
    });
  return services.map(({ virtualIp: ipv4, backends, starting, ...service }) => {
    const virtualIp = ipv4 && counterpart(ipv4);
    return {
      ...service,
      backends: overIpv6(backends),
      ...(starting && { starting: overIpv6(starting) }),
      ...(virtualIp && { virtualIp }),
    };
  });
}
