/** The ports of a task's HTTP routes that do not accept connections from the proxies. */
export interface ClosedPorts {
  readonly ports: readonly number[];
  /** The addresses on which the container does listen, such as "127.0.0.1:3000". */
  readonly listeners: readonly string[];
  /** Set once the container has had enough time to start. The task keeps running, and becomes ready if the ports open. */
  readonly isOverdue?: boolean;
  /** Set if the running task accepted connections on these ports before, so the route's port is not the cause. */
  readonly wasOpen?: boolean;
}

/** Limits the size of a task's status. */
export const maxReportedListeners = 12;

export function describeClosedPorts({ ports, listeners, isOverdue, wasOpen }: ClosedPorts): string {
  const subject = `route ${ports.length === 1 ? "port" : "ports"} ${ports.join(", ")}`;
  const found = `the container listens on ${listeners.length === 0 ? "no TCP port" : listeners.join(", ")}`;
  if (wasOpen === true)
    return `${subject} stopped accepting connections: ${found}; check the task's log, and restart the service`;
  if (isOverdue !== true) return `waiting for ${subject} to accept connections: ${found}`;
  const fix =
    listeners.length === 0
      ? "if the application needs more time to start, raise --health-start-period (healthcheck.start_period)"
      : `make the application listen on 0.0.0.0:${ports[0]}, or correct the route's port`;
  return `${subject} ${ports.length === 1 ? "does" : "do"} not accept connections: ${found}; ${fix}`;
}
