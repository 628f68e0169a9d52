import type { NamedTask, ServiceItem } from "../../model/task/assignment.ts";
import type { DesiredNetwork } from "../desired-state.ts";
import { createIpv6Mapper } from "./dual-stack.ts";

/** Returns the services of a dual-stack network with their IPv6 addresses. Returns an empty list for other networks. */
export function getIpv6Services({ ipv6, services }: DesiredNetwork): readonly ServiceItem[] {
  if (ipv6 === undefined) return [];
  const toIpv6Address = createIpv6Mapper(ipv6.addressing);
  const toIpv6Tasks = (tasks: readonly NamedTask[]): readonly NamedTask[] =>
    tasks.flatMap((task) => {
      const address = toIpv6Address(task.address);
      return address === undefined ? [] : [{ ...task, address }];
    });
  return services.map(({ virtualIp: ipv4, backends, starting, ...service }) => {
    const virtualIp = ipv4 && toIpv6Address(ipv4);
    return {
      ...service,
      backends: toIpv6Tasks(backends),
      ...(starting && { starting: toIpv6Tasks(starting) }),
      ...(virtualIp && { virtualIp }),
    };
  });
}
