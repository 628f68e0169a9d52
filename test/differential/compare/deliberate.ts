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
    subject: "`Order` and `FailureAction` of an update or rollback config that sets neither",
    swarm: "`stop-first` and `pause`",
    skein: "absent",
    reason: "The defaults depend on the service.",
    matches: anyOf(
      values(/(Update|Rollback)Config\.Order$/, undefined, "stop-first"),
      values(/(Update|Rollback)Config\.FailureAction$/, undefined, "pause"),
    ),
  },
  {
    subject: "Some default values in `inspect`",
    swarm: "absent",
    skein:
      "Task: `Runtime: container` and the IPAM driver `default`. Container: `RestartPolicy: no`. Service without ports: `Endpoint.Spec.Mode: dnsrr`.",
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
    subject: "Tasks of a global job's earlier runs",
    swarm: "removed",
    skein: "kept with their logs",
    reason: "Skein keeps these tasks like any other task history.",
    matches: (difference, step) => {
      const { path, skein, swarm } = difference;
      if (getServiceWithLogDifference(difference, step).includes("-job")) return includesAll(skein, swarm);
      return /^task \S+-job\d+\.(manager|worker): history$/.test(path) && swarm === undefined;
    },
  },
  {
    subject: "Desired state of tasks from a replicated job's earlier runs",
    swarm: "`complete`",
    skein: "`shutdown`",
    reason: "Skein treats these tasks like any other task history.",
    matches: ({ path, skein, swarm }) =>
      /^task \S+(-job\d+|_migrate)\.\d+: history$/.test(path) && skein?.replaceAll("/shutdown", "/complete") === swarm,
  },
  {
    subject: "Task history of the removed replicas, after you scale down",
    swarm: "kept until the next update",
    skein: "deleted with the replicas",
    reason: "`service ps` and `service logs` show only the replicas that exist.",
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
    subject: "`OomScoreAdj` of a task's container",
    swarm: "absent",
    skein: "-500 with data. If the host forbids negative scores, 500 without data.",
    reason: "A node that runs out of memory kills tasks without data first.",
    matches: anyOf(
      values(/^task-container .*: HostConfig\.OomScoreAdj$/, "-500", undefined),
      values(/^task-container .*: HostConfig\.OomScoreAdj$/, "500", undefined),
    ),
  },
  {
    subject: "DNS lookup of a `--hostname` that several tasks use",
    swarm: "returns all of these tasks",
    skein: "returns only those on the client's node, or all if none runs there",
    reason:
      "Docker Engine's embedded DNS server resolves local containers first. Service names and aliases return all tasks.",
    matches: ({ path, skein, swarm = "" }) =>
      /^dns .*: (agent-host|s\d+-host\d+)$/.test(path) &&
      /^address\(\S+\.manager on \S+\), address\(\S+\.worker on \S+\)$/.test(swarm) &&
      swarm.split(", ").some((record) => record === skein),
  },
  {
    subject: "Labels of a task's container, and `DriverOpts` of any container",
    swarm: "no `skein.*` entries",
    skein: "include `skein.*` entries",
    reason: "Skein configures containers through the engine's public API.",
    matches: onlySkein(/^task-container .*: Config\.Labels\.skein\.|container .*\.DriverOpts\.skein\./),
  },
  {
    subject: "`Dns` and `DnsOptions` of a task's container",
    swarm: "your values",
    skein: "your values and those for Skein's resolver",
    reason: "Skein's resolver answers queries for service names.",
    matches: onlySkein(/^task-container .*: HostConfig\.Dns(Options)?\./),
  },
  {
    subject: "`Links` of a task's container on a network that is shared with other stacks",
    swarm: "absent",
    skein: "one link for each DNS name in the stack, such as `db`",
    reason:
      "A link makes Docker Engine pass queries for `db` to Skein, even if another stack's container has that hostname.",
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
    subject: "`NetworkID` of a stopped container's second network, after you disconnect its first network",
    swarm: "set",
    skein: "empty until the container starts",
    reason: "Skein moves the default route to the second network by reconnecting it, which clears the ID.",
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
    subject: "`lb-NAME` endpoint in `network inspect`",
    swarm: "listed under `Containers`",
    skein: "absent",
    reason: "Skein has no load balancer sandbox.",
    matches: onlySwarm(/^network .*: Containers\.lb-/),
  },
  {
    subject: "`Peers` in `network inspect`",
    swarm: "lists the gossip members",
    skein: "shown only with `--verbose`",
    reason: "Skein has no gossip protocol.",
    matches: onlySwarm(/^network .*: Peers\./),
  },
];

export function isDeliberate(difference: Difference, step: ProbedStep): boolean {
  return deliberateDifferences.some(({ matches }) => matches(difference, step));
}
