import { SkeinError } from "../../model/shared/error.ts";

/** The range for automatically allocated ports. It is the same as in Swarm. */
export const dynamicPorts = { first: 30_000, last: 32_767 } as const;

/** The lowest free port of the dynamic range. `isTaken` is called with keys such as "tcp/8080". Throws PRECONDITION if no port is free. */
export function allocatePort(protocol: string, isTaken: (key: string) => boolean): number {
  for (let port: number = dynamicPorts.first; port <= dynamicPorts.last; port += 1) {
    if (!isTaken(`${protocol}/${port}`)) return port;
  }
  const range = `${dynamicPorts.first}–${dynamicPorts.last}`;
  throw new SkeinError("PRECONDITION", { reason: `no free ${protocol} port is left in ${range}` });
}
