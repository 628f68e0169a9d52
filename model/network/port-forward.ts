import type { TaskId } from "../../base/id.ts";

/** The node channel to a TCP port of a task. The node sends one byte after it has connected, and then relays the data. */
export const portForwardChannel = "port-forward";

export interface PortForwardRequest {
  readonly task: TaskId;
  readonly port: number;
  /** The task's own IPv4 addresses, for an application that does not listen on the loopback interface. */
  readonly addresses: readonly string[];
}

/** The task that receives a forwarded connection. */
export interface PortForwardTarget {
  readonly TaskID: string;
  readonly NodeID: string;
  readonly Addresses: readonly string[];
}
