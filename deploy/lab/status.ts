import { respondsToPing } from "../tools/unix-http.ts";
import type { HostPlan } from "./plan.ts";
import { findHostProcesses, readProcesses } from "./processes.ts";
import { readLinkState } from "./underlay.ts";

export interface DaemonStatus {
  readonly socket: string;
  readonly log: string;
  /** The process ID outside the lab's namespaces, or null if the daemon is not running. */
  readonly pid: number | null;
  readonly answers: boolean;
}

/** The current state of one host, as `status --json` prints it. */
export interface HostStatus {
  readonly name: string;
  readonly role: string;
  readonly state: "on" | "off" | "frozen";
  readonly address: string;
  readonly address6: string;
  readonly netns: string;
  readonly cable: "absent" | "cut" | "healed";
  readonly dropPercent: number;
  readonly pid: number | null;
  readonly skein: DaemonStatus | null;
  readonly docker: DaemonStatus | null;
  readonly stateDirectory: string;
}

/** Reads the host's state from the kernel and pings its daemons. */
export async function readHostStatus(host: HostPlan): Promise<HostStatus> {
  const { init, agent, engine } = findHostProcesses(readProcesses(), host);
  const state = init === undefined ? "off" : init.state === "T" ? "frozen" : "on";
  const daemon = async (socket: string, log: string, pid: number | undefined): Promise<DaemonStatus> => ({
    socket,
    log,
    pid: pid ?? null,
    answers: state === "on" && pid !== undefined && (await respondsToPing(socket)),
  });
  const client = host.role === "client";
  return {
    name: host.name,
    role: host.role,
    state,
    address: host.address,
    address6: host.address6,
    netns: host.netns,
    ...(await readLinkState(host)),
    pid: init?.pid ?? null,
    skein: client ? null : await daemon(host.skeinSocket, host.skeinLog, agent?.pid),
    docker: client ? null : await daemon(host.engineSocket, host.engineLog, engine?.pid),
    stateDirectory: host.stateDirectory,
  };
}
