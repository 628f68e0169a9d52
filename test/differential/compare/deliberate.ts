import type { ProbedStep } from "../generator/sequence.ts";
import type { Difference } from "./differences.ts";

/** An intentional difference from Docker Swarm. Bugs do not belong here. */
export interface DeliberateDifference {
  /** The first four fields are the cells of a row in docs/reference/swarm-differences.md. */
  readonly subject: string;
  readonly swarm: string;
  readonly skein: string;
  readonly reason: string;
  readonly matches: (difference: Difference, step: ProbedStep) => boolean;
}

const onlySkein = (path: RegExp) => (difference: Difference) =>
  path.test(difference.path) && difference.swarm === undefined;
const onlySwarm = (path: RegExp) => (difference: Difference) =>
  path.test(difference.path) && difference.skein === undefined;
const values = (path: RegExp, skein: string | undefined, swarm: string | undefined) => (difference: Difference) =>
  path.test(difference.path) && difference.skein === skein && difference.swarm === swarm;
const anyOf =
  (...matchers: readonly DeliberateDifference["matches"][]): DeliberateDifference["matches"] =>
  (difference, step) =>
    matchers.some((matches) => matches(difference, step));

const splitList = (list: string | undefined): readonly string[] => list?.split(", ") ?? [];

function includesAll(list: string | undefined, part: string | undefined): boolean {
  return splitList(part).every((item) => splitList(list).includes(item));
}

/**
 * Returns the name of the service whose log lines differ between the clusters. The difference may be in the API
 * response or in the output of `docker service logs`.
 */
function getServiceWithLogDifference({ path }: Difference, { line }: ProbedStep): string {
  const match = path === "command: output" ? /^docker service logs .* (\S+)$/.exec(line) : /^logs (\S+):/.exec(path);
  return match?.[1] ?? "";
}

/** Returns the networks to which the addresses in a DNS response belong. */
function getNetworks(response = ""): readonly string[] {
  return [...new Set(response.match(/(?<= on )[^)]+/g))];
}

export const deliberateDifferences: readonly DeliberateDifference[] = [
  {
    subject: "`Isolation` of services, tasks and their containers",
    swarm: "`default` if the spec has none",
    skein: "absent",
    reason: "The setting applies only to Windows nodes.",
    matches: values(/(ContainerSpec|HostConfig)\.Isolation$/, undefined, "default"),
  },
  {
    subject: "Default values of `Runtime`, the IPAM driver, `RestartPolicy` and `Endpoint.Spec.Mode` in `inspect`",
    swarm: "absent",
    skein:
      "a task's `Runtime` is `container`, its IPAM driver is `default`, its container's `RestartPolicy` is `no`, and `Endpoint.Spec.Mode` of a service without ports is `dnsrr`",
    reason: "Skein shows the value that is in effect.",
    matches: anyOf(
      values(/^task .*: Spec\.Runtime$/, "container", undefined),
      values(/^task .*\.Spec\.IPAMOptions\.Driver\.Name$/, "default", undefined),
      values(/^task-container .*: HostConfig\.RestartPolicy\.Name$/, "no", undefined),
      values(/^service .*: Endpoint\.Spec\.Mode$/, "dnsrr", undefined),
    ),
  },
  {
    subject: "Host-mode ports in a task's `PortStatus` and in `service ps`",
    swarm: "listed twice, for IPv4 and IPv6",
    skein: "listed once",
    reason: "The two entries are identical.",
    matches: ({ path, skein, swarm }) =>
      path === "command: output"
        ? swarm?.replace(/(\*:\d+->\d+\/tcp),\1/g, "$1") === skein
        : path.endsWith(": Status.PortStatus.Ports") && swarm === `${skein}, ${skein}`,
  },
  {
    subject: "Tasks of a job's earlier runs",
    swarm: "removed for a global job, and kept with the desired state `complete` for a replicated job",
    skein: "kept with their logs, with the desired state `shutdown`",
    reason: "Skein keeps these tasks like any other task history, up to the history limit.",
    matches: (difference, step) => {
      const { path, skein, swarm } = difference;
      if (getServiceWithLogDifference(difference, step).includes("-job")) return includesAll(skein, swarm);
      if (/^task \S+-job\d+\.(manager|worker): history$/.test(path)) return swarm === undefined;
      const isReplicatedJob = /^task \S+(-job\d+|_migrate)\.\d+: history$/.test(path);
      return isReplicatedJob && skein?.replaceAll("/shutdown", "/complete") === swarm;
    },
  },
  {
    subject: "Task history of a slot that `service scale` removes",
    swarm: "the earlier tasks stay until the next update",
    skein: "removed with the slot",
    reason: "`service ps` and `service logs` show only the slots that exist.",
    matches: (difference, step) => {
      const { path, skein, swarm } = difference;
      const [, service = getServiceWithLogDifference(difference, step), field] =
        /^task (\S+)\.\d+: (.*)$/.exec(path) ?? [];
      if (!step.scaledServices.includes(service)) return false;
      if (field === "exists") return skein === "no";
      return (field === "history" || field === undefined) && includesAll(swarm, skein);
    },
  },
  {
    subject: "State of tasks that stop at the same time, if they were the last tasks on their node to use a network",
    swarm: "sometimes `failed`, with `error while removing network`",
    skein: "`shutdown`",
    reason: "Removing an unused network is not part of stopping a task.",
    matches: ({ path, skein, swarm }) =>
      /^task \S+: history$/.test(path) &&
      swarm?.replace(
        /failed\/shutdown \(error while removing network: unknown network [^)]+\)/g,
        "shutdown/shutdown",
      ) === skein,
  },
  {
    subject: "DNS query for a name that exists on several of the client's networks",
    swarm: "answered from the first network in alphabetical order",
    skein: "answered from the network of `eth0` first",
    reason: "Applications usually advertise the address of `eth0`. To select another network, query `NAME.NETWORK`.",
    matches: ({ path, skein, swarm }) => {
      const [[own, ...more], [other]] = [getNetworks(skein), getNetworks(swarm)];
      const isUnqualified = /^dns /.test(path) && !/\.s\d+-net\d+$/.test(path);
      return isUnqualified && own !== undefined && other !== undefined && more.length === 0 && other < own;
    },
  },
  {
    subject: "`StopTimeout` and `MemoryReservation` of a task's container",
    swarm: "absent",
    skein: "set from `--stop-grace-period` and `--reserve-memory`",
    reason: "Docker Engine needs these values when it shuts down, and when memory is low.",
    matches: onlySkein(/^task-container .*: (Config\.StopTimeout|HostConfig\.MemoryReservation)$/),
  },
  {
    subject: "DNS query for a `--hostname` that tasks on several nodes share",
    swarm: "all of these tasks",
    skein: "the tasks on the client's node, if it has any",
    reason:
      "Docker Engine's embedded DNS server resolves local containers first. Service names and aliases return all tasks.",
    matches: ({ path, skein, swarm = "" }) =>
      /^dns .*: (agent-host|s\d+-host\d+)$/.test(path) &&
      /^address\(\S+\.manager on \S+\), address\(\S+\.worker on \S+\)$/.test(swarm) &&
      swarm.split(", ").some((record) => record === skein),
  },
  {
    subject: "The labels, `Dns` and `DnsOptions` of a task's container, and the `DriverOpts` of any container",
    swarm: "only the values that you have set",
    skein: "also `skein.*` entries and Skein's resolver",
    reason: "Skein uses these fields to configure the container, because it has only the engine's public API.",
    matches: onlySkein(
      /^task-container .*: (Config\.Labels\.skein\.|HostConfig\.Dns(Options)?\.)|container .*\.DriverOpts\.skein\./,
    ),
  },
  {
    subject: "`Links` of a task's container on a network that is shared with other stacks",
    swarm: "absent",
    skein: "lists the DNS names of the task's stack",
    reason: "Without the links, the name `db` could resolve to another stack's container that has the hostname `db`.",
    matches: (difference) =>
      onlySkein(/^task-container .*: NetworkSettings\.Networks\.[^.]+\.Links\.\d+$/)(difference) &&
      difference.skein?.startsWith("resolved-by-skein-") === true,
  },
  {
    subject: "`NetworkMode` of a task's container",
    swarm: "`default`, or `bridge` on newer engines",
    skein: "its first network",
    reason: "That network becomes `eth0`.",
    matches: ({ path, swarm }) =>
      /^task-container .*: HostConfig\.NetworkMode$/.test(path) && (swarm === "default" || swarm === "bridge"),
  },
  {
    subject: "`max-size` and `max-file` in the `LogConfig` of a task's container",
    swarm: "absent",
    skein: "`10m` and `3`",
    reason: "Task logs are rotated by default.",
    matches: anyOf(
      values(/^task-container .*: HostConfig\.LogConfig\.Config\.max-size$/, "10m", undefined),
      values(/^task-container .*: HostConfig\.LogConfig\.Config\.max-file$/, "3", undefined),
    ),
  },
  {
    subject: "`Gateway` of a container on an overlay",
    swarm: "empty",
    skein: "the overlay's gateway",
    reason: "The default route uses the overlay, not `docker_gwbridge`.",
    matches: onlySkein(/container .*: NetworkSettings\.Networks\.s\d+-[^.]+\.Gateway$/),
  },
  {
    subject: "`NetworkID` in `inspect` of a stopped container, after you disconnect the first of its two networks",
    swarm: "set for the remaining network",
    skein: "empty for the remaining network, until the container starts",
    reason:
      "Skein reconnects the remaining network to give it the default route. The engine sets the ID at the next start.",
    matches: onlySwarm(/^container .*: NetworkSettings\.Networks\.[^.]+\.NetworkID$/),
  },
  {
    subject: "Network of a task whose service publishes ports, but has no `--network`",
    swarm: "on `bridge`",
    skein: "on `skein_gateway`",
    reason: "The task needs an address that the routing mesh can forward to, and gets that address on `skein_gateway`.",
    matches: anyOf(
      onlySkein(/^task-container .*: NetworkSettings\.Networks\.skein_gateway\./),
      onlySwarm(/^task-container .*: NetworkSettings\.(Networks\.bridge\.|\w+$)/),
    ),
  },
  {
    subject: "`/etc/hosts` of a task on several networks",
    swarm: "written by Docker Engine",
    skein: "written by Skein, and bind-mounted into the container",
    reason:
      "The hostname must resolve to the address of `eth0`, but the engine would list all addresses in random order.",
    matches: ({ path, skein, swarm }) => {
      if (/^task-container .*: HostsPath$/.test(path)) return skein?.includes("/skein/worker/") === true;
      const rest = splitList(skein).filter((mount) => !mount.includes('"/etc/hosts"'));
      return /^task-container .*Mounts$/.test(path) && rest.join(", ") === (swarm ?? "");
    },
  },
  {
    subject: "`Containers` and `Peers` of `network inspect`",
    swarm: "`Containers` includes an `lb-NAME` endpoint, and `Peers` lists the gossip members",
    skein: "there is no such endpoint, and `Peers` appears only with `--verbose`",
    reason: "Skein uses neither a load balancer sandbox nor a gossip protocol.",
    matches: onlySwarm(/^network .*: (Containers\.lb-|Peers\.)/),
  },
];

export function isDeliberate(difference: Difference, step: ProbedStep): boolean {
  return deliberateDifferences.some(({ matches }) => matches(difference, step));
}
