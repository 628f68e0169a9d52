import type { Instant } from "../../base/clock.ts";
import { isAnonymousVolumeName } from "../cluster/volume.ts";
import { stackLabel } from "../labels/affinity.ts";
import type { composeSettingsSchema, unusedComposeVolumeSchema } from "../parse/compose-message.ts";
import type { Parsed } from "../parse/schema.ts";
import type { PortConfig } from "../service/spec.ts";
import type { NodeId } from "../shared/id.ts";
import type { TaskItem } from "../task/assignment.ts";
import type { NamedLabels } from "./spec.ts";
import type { StackView } from "./stack.ts";

/* A stack's first deploy can replace a project of Docker Compose. docs/internals/stack-revisions.md has the phases. */

/** A project on one node, according to the labels of its containers. */
export interface ComposeProject {
  readonly name: string;
  /** The directory against which Compose has resolved relative paths. */
  readonly directory: string;
  /** Sorted by service, and then by replica. Includes stopped containers, but not those of `docker compose run`. */
  readonly containers: readonly ComposeContainer[];
}

export interface ComposeContainer {
  readonly id: string;
  readonly name: string;
  /** The service's key in the compose file, after `toServiceKey`. */
  readonly service: string;
  /** As written in the compose file. */
  readonly image: string;
  /** The registry's digest of the image that the container runs. Absent if the image was built or loaded locally. */
  readonly digest?: string;
  readonly isRunning: boolean;
  /** In the form of `docker run --restart`. */
  readonly restartPolicy: string;
  readonly dependsOn: readonly { readonly service: string; readonly needsHealth: boolean }[];
  /** The published TCP ports. */
  readonly ports: readonly number[];
  /** The ports that the running container publishes on all addresses, such as `5432:5432/tcp`. */
  readonly openPorts: readonly string[];
  readonly mounts: readonly ComposeMount[];
  /** The running containers outside the project with which the running container shares a bridge network. */
  readonly neighbors?: readonly string[];
  /** Only for the comparison with the file. A stored takeover omits the settings, because they include passwords. */
  readonly settings?: ComposeSettings;
}

/** The container's values include those that it has inherited from its image. */
type ComposeSettings = Parsed<typeof composeSettingsSchema>;

export interface ComposeMount {
  /** The name of a volume, or a host path. */
  readonly source: string;
  readonly target: string;
  readonly isWritable: boolean;
}

/** A volume that Compose has created, that has files, and that no running container mounts. */
export type UnusedComposeVolume = Parsed<typeof unusedComposeVolumeSchema>;

export type TakeoverPhase = "preparing" | "stopping" | "starting" | "done" | "undoing" | "undone" | "releasing";

/** Stays in the stack's row until the stack is removed, because later deploys need the project's volumes and paths. */
export interface ComposeTakeover {
  /** As it was when the deploy was accepted. */
  readonly project: ComposeProject;
  readonly nodeId: NodeId;
  readonly phase: TakeoverPhase;
  /** Distinguishes the takeovers of one stack. */
  readonly startedAt: Instant;
  readonly phaseAt: Instant;
  /** In the phase `undone`: why a container does not run again. */
  readonly error?: string;
}

/** An idempotent request to the project's node. The reply lists the failures that a retry may not fix. */
export type TakeoverOperation = { readonly stack: string; readonly project: ComposeProject } & (
  | { readonly kind: "prepare"; readonly tasks: readonly TaskItem[] }
  | { readonly kind: "stop" | "undo" | "release" }
);

/** Whether the stack's services use the project's data, or are about to. */
export function isAdopting({ phase }: Pick<ComposeTakeover, "phase">): boolean {
  return phase === "preparing" || phase === "stopping" || phase === "starting" || phase === "done";
}

/** Whether a failure of the stack's revision would start Compose's containers again, or is doing so. */
export function isSwitching(takeover: ComposeTakeover | undefined): boolean {
  const phases: readonly (TakeoverPhase | undefined)[] = ["preparing", "stopping", "starting", "undoing"];
  return takeover !== undefined && phases.includes(takeover.phase) && isProjectRunning(takeover.project);
}

/** Returns the takeover of the service's stack, until a deploy has succeeded. */
export function findPendingTakeover(
  view: Pick<StackView, "stack">,
  { Labels }: NamedLabels,
): ComposeTakeover | undefined {
  const stack = Labels[stackLabel];
  const takeover = stack === undefined ? undefined : view.stack(stack)?.takeover;
  return takeover !== undefined && isAdopting(takeover) && takeover.phase !== "done" ? takeover : undefined;
}

/** Returns the containers that a service replaces. The first container belongs to slot 1. */
export function listReplacedContainers(
  project: ComposeProject,
  { Name, Labels }: NamedLabels,
): readonly ComposeContainer[] {
  return project.containers.filter(({ service }) => Name === `${Labels[stackLabel]}_${service}`);
}

/** Returns the node on which a slot must start, because the slot replaces a container there. */
export function findTakeoverNode(view: Pick<StackView, "stack">, spec: NamedLabels, slot: number): NodeId | undefined {
  const takeover = findPendingTakeover(view, spec);
  return takeover && slot <= listReplacedContainers(takeover.project, spec).length ? takeover.nodeId : undefined;
}

/** Whether a container that the service replaces publishes the port on all addresses. */
export function isOpenInProject(project: ComposeProject, spec: NamedLabels, port: PortConfig): boolean {
  const suffix = `:${port.TargetPort}/${port.Protocol ?? "tcp"}`;
  return listReplacedContainers(project, spec)
    .flatMap(({ openPorts }) => openPorts)
    .some((open) => (port.PublishedPort ? open === `${port.PublishedPort}${suffix}` : open.endsWith(suffix)));
}

/** A reboot must not bring back the application of a removed stack, but `docker compose up` keeps the policy that it finds. */
export function toDormantPolicy({ restartPolicy, isRunning }: ComposeContainer): string {
  const startsAtBoot = restartPolicy === "always" || (isRunning && restartPolicy.startsWith("on-failure"));
  return startsAtBoot ? "unless-stopped" : restartPolicy;
}

/** A stack replaces the dots in a service's key, because a service's name is one DNS label. */
export function toServiceKey(composeService: string): string {
  return composeService.replaceAll(".", "-");
}

export function isProjectRunning({ containers }: ComposeProject): boolean {
  return containers.some(({ isRunning }) => isRunning);
}

export function listAnonymousMounts({ mounts }: ComposeContainer): readonly ComposeMount[] {
  return mounts.filter(({ source, isWritable }) => isWritable && isAnonymousVolumeName(source));
}
