import { type Loss, toLossName } from "../../../../model/cluster/loss.ts";
import { describeDatabasePort, listOpenDatabasePorts } from "../../../../model/network/database-ports.ts";
import { isJob } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import {
  type ComposeContainer,
  type ComposeProject,
  isOpenInProject,
  isProjectRunning,
  listReplacedContainers,
} from "../../../../model/stack/compose-takeover.ts";
import { isHostPath, isWithin, normalizePath } from "../../../../model/volume/data-mount.ts";

/*
 * Compares a service with the containers that it replaces. Compose may have been run with other files, variables or
 * flags than the deploy, above all if the deploy comes from a checkout on a workstation.
 */

interface Difference {
  readonly subject: string;
  /** Continues the sentence "service NAME". */
  readonly text: string;
}

export function listDifferences(project: ComposeProject, spec: ServiceSpec): readonly Loss[] {
  const containers = listReplacedContainers(project, spec);
  const [container] = containers;
  if (container === undefined) return [];
  const differences = [
    ...compareSettings(container, spec),
    ...comparePorts(container, spec),
    ...listUploadedPaths(container, spec),
    ...(isProjectRunning(project) ? compareCounts(containers, spec) : []),
    ...listOpenPorts(project, spec),
  ];
  return differences.map(({ subject, text }) => ({
    Kind: "compose",
    Name: toLossName("compose", `${spec.Name}+${subject}`),
    Service: spec.Name,
    Message: `service ${spec.Name} ${text}`,
  }));
}

/** Describes the differences that a staging copy of the project's file would have. */
export function listSettingDifferences(project: ComposeProject, spec: ServiceSpec): readonly string[] {
  const [container] = listReplacedContainers(project, spec);
  const differences = container ? [...compareSettings(container, spec), ...comparePorts(container, spec)] : [];
  return differences.map(({ subject }) => `the ${subject} of ${spec.Name}`);
}

function comparePorts({ name, ports }: ComposeContainer, { EndpointSpec }: ServiceSpec): readonly Difference[] {
  const published = (EndpointSpec?.Ports ?? []).map(({ PublishedPort = 0 }) => PublishedPort);
  // A port without a number gets another number at each start.
  const dropped = published.includes(0) ? [] : ports.filter((port) => !published.includes(port));
  if (dropped.length === 0) return [];
  return [
    {
      subject: "ports",
      text: `does not publish ${dropped.join(", ")}, unlike container ${name}: to keep that, add it to the ports`,
    },
  ];
}

/** Names no value, because a value may be a password. */
function compareSettings({ name, settings }: ComposeContainer, { TaskTemplate }: ServiceSpec): readonly Difference[] {
  if (settings === undefined) return [];
  const { Env = [], Command = [], Args = [] } = TaskTemplate.ContainerSpec;
  const [before, after] = [toVariables(settings.env), toVariables([...settings.imageEnv, ...Env])];
  const names = [...new Set([...before.keys(), ...after.keys()])].filter((key) => before.get(key) !== after.get(key));
  const command = Args.length > 0 || Command.length > 0 ? Args : settings.imageCommand;
  const fix = "to keep that, deploy with the same compose files and env files as Compose";
  return [
    names.length > 0 && {
      subject: "environment",
      text: `gets other values of ${names.sort().join(", ")} than container ${name} has: ${fix}`,
    },
    command.join("\0") !== settings.command.join("\0") && {
      subject: "command",
      text: `gets another command than container ${name} has: ${fix}`,
    },
  ].filter((difference) => difference !== false);
}

function toVariables(entries: readonly string[]): ReadonlyMap<string, string> {
  const assignments = entries.filter((entry) => entry.includes("="));
  return new Map(assignments.map((entry) => [entry.slice(0, entry.indexOf("=")), entry]));
}

/** The server's files may differ from the client's files, or a program on the server may renew them. */
function listUploadedPaths({ mounts }: ComposeContainer, { TaskTemplate }: ServiceSpec): readonly Difference[] {
  const { Mounts = [], Configs = [], Secrets = [] } = TaskTemplate.ContainerSpec;
  const files = [...Configs, ...Secrets].flatMap(({ File }) => (File?.Name?.startsWith("/") ? [File.Name] : []));
  const sources = mounts
    .filter(({ source }) => isHostPath(source) && !Mounts.some(({ Source = "" }) => normalizePath(Source) === source))
    .filter(({ target }) => files.some((file) => isWithin(file, target)))
    .map(({ source }) => source);
  if (sources.length === 0) return [];
  const text = `gets your local files instead of ${sources.join(", ")} on the server: to keep the server's files, mount them by their absolute paths`;
  return [{ subject: "files", text }];
}

function compareCounts(containers: readonly ComposeContainer[], spec: ServiceSpec): readonly Difference[] {
  if (isJob(spec)) return [];
  const running = containers.filter(({ isRunning }) => isRunning).length;
  const replicas = spec.Mode.Replicated?.Replicas ?? 1;
  if (running === 0 && replicas > 0 && spec.TaskTemplate.RestartPolicy?.Condition !== "none") {
    const text = `starts and keeps restarting, although Compose does not run it: set "scale: 0" to keep it stopped, or 'restart: "no"' to run it once`;
    return [{ subject: "start", text }];
  }
  if (running <= replicas) return [];
  const text = `gets ${replicas} of the ${running} replicas that Compose runs: to keep them, set "scale: ${running}"`;
  return [{ subject: "replicas", text }];
}

function listOpenPorts(project: ComposeProject, spec: ServiceSpec): readonly Difference[] {
  return listOpenDatabasePorts(spec)
    .filter((port) => isOpenInProject(project, spec, port))
    .map((port) => ({
      subject: `${port.TargetPort}`,
      text: `keeps ${describeDatabasePort(port, spec)} open, now on every node: to close it, remove the port from the file, or add 127.0.0.1 to it`,
    }));
}
