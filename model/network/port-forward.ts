import type { TaskId } from "../shared/id.ts";

/**
 * The kind of channel that connects to a TCP port of a task. The node sends one byte after it has connected to the
 * port, and then relays the data.
 */
export const portForwardChannel = "port-forward";

export interface PortForwardRequest {
  readonly task: TaskId;
  readonly port: number;
  /** The task's own IPv4 addresses. They are needed if the application does not listen on the loopback interface. */
  readonly addresses: readonly string[];
}

/** The task that receives a forwarded connection. */
export interface PortForwardTarget {
  readonly TaskID: string;
  readonly NodeID: string;
  readonly Addresses: readonly string[];
}
