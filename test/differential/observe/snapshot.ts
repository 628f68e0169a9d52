import type { Role } from "../generator/scenario.ts";

/*
 * The raw observations of one cluster. The types list only the fields that the test reads, but all fields are compared.
 */

export interface Port {
  readonly PublishedPort?: number;
}

interface TaskSpec {
  readonly ContainerSpec?: object;
  readonly Resources?: object;
  readonly Networks?: readonly object[];
  readonly Placement?: { readonly Constraints?: readonly string[] };
  readonly RestartPolicy?: { readonly Condition?: string; readonly MaxAttempts?: number };
  readonly ForceUpdate?: number;
}

export interface Service {
  readonly ID: string;
  readonly Spec: {
    readonly Name: string;
    readonly TaskTemplate: TaskSpec;
    readonly Mode: {
      readonly Replicated?: { readonly Replicas: number };
      readonly ReplicatedJob?: { readonly TotalCompletions?: number };
    };
    readonly EndpointSpec?: { readonly Ports?: readonly Port[] };
  };
  readonly ServiceStatus?: object | undefined;
  readonly UpdateStatus?: { readonly State?: string };
  readonly JobStatus?: { readonly JobIteration: { readonly Index?: number } };
}

export interface Task {
  readonly ID: string;
  readonly CreatedAt: string;
  readonly ServiceID?: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly Spec: TaskSpec;
  readonly DesiredState: string;
  readonly NetworksAttachments?: readonly { readonly Addresses?: readonly string[] }[];
  readonly JobIteration?: { readonly Index?: number };
  readonly Status: {
    readonly State: string;
    readonly Err?: string;
    readonly ContainerStatus?: { readonly ContainerID: string; readonly ExitCode: number };
    readonly PortStatus?: { readonly Ports?: readonly Port[] };
  };
}

export interface Network {
  readonly Id: string;
  readonly Name: string;
}

export interface Container {
  readonly Id: string;
  readonly Name: string;
  readonly State: { readonly Status: string; readonly Running: boolean; readonly FinishedAt: string };
  readonly Config: { readonly Hostname?: string; readonly Labels: Readonly<Record<string, string>> };
  readonly HostConfig: { readonly AutoRemove: boolean };
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, { readonly IPAddress: string }>> };
}

export interface NodeContainer {
  readonly node: Role;
  readonly inspect: Container;
}

export interface LogLine {
  readonly stream: "stdout" | "stderr";
  readonly text: string;
}

/** The objects that one command sequence has created, as the API returns them. */
export interface Objects {
  readonly nodes: readonly { readonly id: string; readonly role: Role; readonly hostname: string }[];
  readonly services: readonly Service[];
  readonly tasks: readonly Task[];
  /**
   * The hidden tasks that Swarm uses to attach standalone containers to overlay networks. A network remains in use
   * while such a task exists.
   */
  readonly attachments: readonly { readonly Spec: { readonly NetworkAttachmentSpec?: { ContainerID: string } } }[];
  readonly networks: readonly Network[];
  readonly containers: readonly NodeContainer[];
}

/** The results of the log, DNS and port probes. Collecting them takes longer than reading the API objects. */
export interface Probes {
  /** Keyed by service ID or standalone container ID. */
  readonly logs: Readonly<Record<string, readonly LogLine[]>>;
  /** Keyed by the querying container's ID, then by the queried name or address. */
  readonly dns: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  /** The response body from every reachable port. The key is a label such as `20000 of worker over IPv6`. */
  readonly ports: Readonly<Record<string, string>>;
}

export interface Snapshot extends Objects, Probes {}

export function getTaskId({ inspect }: NodeContainer): string | undefined {
  return inspect.Config.Labels["com.docker.swarm.task.id"];
}

export function isRunning({ inspect }: NodeContainer): boolean {
  return inspect.State.Running;
}
