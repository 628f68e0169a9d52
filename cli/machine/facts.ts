import { fromPackageVersion } from "../../base/release.ts";
import type { DaemonStatus } from "../../model/api/status-responses.ts";
import type { Host } from "./host.ts";
import { createNodeApi } from "./node-api.ts";
import { scripts } from "./scripts.ts";
import { getCliMessage } from "./session.ts";

/** The information collected from a host. A string field is empty if it does not apply to the host. */
type HostFacts = ReturnType<typeof parseFacts>;

export interface Machine {
  readonly host: Host;
  readonly facts: HostFacts;
  /** Undefined if skeind is not installed or does not respond. */
  readonly status: DaemonStatus | undefined;
}

function parseFacts(output: string, nowMs: number) {
  const lines = output.split("\n");
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key}=`)).map((line) => line.slice(key.length + 1));
  const text = (key: string): string => all(key)[0] ?? "";
  const flag = (key: string): boolean => text(key) === "yes";
  const swarm = text("swarm");
  return {
    hostname: text("hostname"),
    system: text("system"),
    kernel: text("kernel"),
    bootId: text("bootId"),
    /** The login user. */
    user: text("user"),
    /** The CPU architecture, as Debian names it. Empty if the host does not have apt. */
    architecture: text("architecture"),
    hasSystemd: flag("systemd"),
    freeMb: Math.floor(Number(text("freeKb")) / 1024),
    addresses: all("address").map((line) => {
      const [device = "", address = ""] = line.split(/[ /]/);
      return { device, address };
    }),
    /** The ports that are in use, such as "2377/tcp". */
    usedPorts: all("port"),
    hasWireguardModule: flag("wireguard"),
    firewall: text("firewall"),
    engineVersion: text("engine"),
    /** Docker Engine is installed, but not from a Debian package. */
    hasForeignEngine: flag("foreignEngine"),
    /**
     * Whether the engine is in a Docker Swarm. A stopped engine cannot be queried, so its swarm state files are checked
     * instead.
     */
    isInDockerSwarm: swarm === "" ? flag("swarmFiles") : swarm !== "inactive",
    /** The ID of the installed build. Empty if the package is missing or only partly installed. */
    build: text("build"),
    version: fromPackageVersion(text("version")),
    hasForeignSkein: flag("foreignSkein"),
    /** Whether a background job started by an earlier command is still running on the host. */
    isBusy: flag("busy"),
    nodeId: text("nodeId"),
    /** The build that a rollback installs. */
    previousBuild: text("previous"),
    previousVersion: fromPackageVersion(text("previousVersion")),
    /** The format of a manager's Raft directory, or 0 if only the previous version has opened it. */
    stateFormat: Number(text("stateFormat")),
    hasKeptState: flag("keptState"),
    /** Set while a rollback has stopped this manager. */
    rollbackStep: text("rollbackStep"),
    /** The SSH addresses of the managers in the last rollback, which cannot list the nodes while they are stopped. */
    rollbackManagers: text("rollbackManagers").split(" ").filter(Boolean),
    clockAheadMs: Number(text("time")) * 1_000 - nowMs,
  };
}

export async function inspectHost(host: Host): Promise<Machine> {
  const facts = parseFacts(await host.run(scripts.inspect, [], { isRepeatable: true }), Date.now());
  if (facts.build === "" && facts.nodeId === "") return { host, facts, status: undefined };
  const status = await readStatus(host).catch(getCliMessage);
  return { host, facts, status: typeof status === "string" ? undefined : status };
}

export function readStatus(host: Host): Promise<DaemonStatus> {
  return createNodeApi(host).get("/skein/v1/status");
}

/** Inspects all hosts in parallel. A host that cannot be inspected is reported as a problem. */
export async function inspectHosts(
  hosts: readonly Host[],
): Promise<{ readonly machines: readonly Machine[]; readonly problems: readonly string[] }> {
  const results = await Promise.all(hosts.map((host) => inspectHost(host).catch(getCliMessage)));
  return {
    machines: results.filter((result) => typeof result !== "string"),
    problems: results.filter((result) => typeof result === "string"),
  };
}
