import { findHostProcesses, readProcesses } from "../../../deploy/lab/processes.ts";
import {
  dockerCommand,
  dockerTry,
  engine,
  eventually,
  lab,
  leader,
  measureSeconds,
  root,
} from "../../e2e/harness/cluster.ts";
import { cpuSeconds, residentMb } from "../process-cost.ts";

/** The node that runs the tasks. The clients connect to the leader. */
export const taskHost = "w1";
const sampleMs = 50;

export interface StreamCost {
  readonly seconds: number;
  /** The CPU time and memory of skeind. */
  readonly details: string;
}

/** The command lines of the clients. */
export interface Clients {
  readonly leader: string;
  readonly skein: readonly string[];
  readonly docker: readonly string[];
  /** The docker CLI, connected directly to the engine of `taskHost`. */
  readonly engine: readonly string[];
}

export async function findClients(): Promise<Clients> {
  const host = await leader();
  const connect = (socket: string, program: string): readonly string[] => [
    ...["env", "DOCKER_CONFIG=/nonexistent", `DOCKER_HOST=unix://${socket}`],
    program,
  ];
  const skein = (process.env["SKEIN_LAB_SKEIND"] ?? `${root}/bin/skeind`).replace(/skeind$/, "skein");
  return {
    leader: host,
    skein: connect(lab.host(host).skeinSocket, skein),
    docker: connect(lab.host(host).skeinSocket, dockerCommand()),
    engine: connect(lab.host(taskHost).engineSocket, dockerCommand()),
  };
}

export function waitForContainer(service: string): Promise<string> {
  const filter = `label=com.docker.swarm.service.name=${service}`;
  return eventually(
    `the container of ${service}`,
    async () => (await engine(taskHost, "ps", "--quiet", "--filter", filter)) || undefined,
  );
}

export async function removeService(service: string): Promise<void> {
  await dockerTry("m1", "service", "rm", service);
  const filter = `label=com.docker.swarm.service.name=${service}`;
  await eventually(
    `the removal of ${service}`,
    async () => (await engine(taskHost, "ps", "-aq", "--filter", filter)) === "",
  );
}

export async function measureCost(clients: Clients, work: () => Promise<unknown>): Promise<StreamCost> {
  const processes = readProcesses();
  const daemons = Object.entries({ leader: clients.leader, worker: taskHost }).map(([role, host]) => {
    const pid = findHostProcesses(processes, lab.host(host)).agent?.pid;
    if (pid === undefined) throw new Error(`skeind is not running on ${host}`);
    return { role, pid, cpu: cpuSeconds(pid), startMb: residentMb(pid), peakMb: 0 };
  });
  const sample = (): void => {
    for (const daemon of daemons) daemon.peakMb = Math.max(daemon.peakMb, daemon.startMb, residentMb(daemon.pid));
  };
  const sampler = setInterval(sample, sampleMs);
  const seconds = await measureSeconds(work).finally(() => clearInterval(sampler));
  sample();
  const details = daemons.map(
    ({ role, pid, cpu, startMb, peakMb }) =>
      `${role} ${(cpuSeconds(pid) - cpu).toFixed(1)} CPU s, peak ${peakMb.toFixed(0)} MB (+${(peakMb - startMb).toFixed(0)})`,
  );
  return { seconds, details: details.join("; ") };
}
