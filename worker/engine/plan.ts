import type { Labels } from "../../model/cluster/meta.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { TaskSpec } from "../../model/service/spec.ts";

/** A container to create: the task's spec, and what only this node knows. */
export interface ContainerPlan {
  readonly name: string;
  readonly labels: Labels;
  /** With its templates expanded. */
  readonly spec: TaskSpec;
  readonly networking: ContainerNetworking;
  /** Secrets, configs and the like, as files on this machine to mount into the container. */
  readonly files: readonly PlannedFile[];
}

interface PlannedFile {
  readonly source: string;
  readonly target: string;
  /** Whether the container may change it. */
  readonly isWritable?: true;
}
