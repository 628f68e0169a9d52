import type { Labels } from "../../model/cluster/meta.ts";
import type { ContainerNetworking } from "../../model/network/container-networking.ts";
import type { TaskSpec } from "../../model/service/spec.ts";

/** A container to create: the task's spec plus node-local details. */
export interface ContainerPlan {
  readonly name: string;
  readonly labels: Labels;
  /** The task's spec with its templates expanded. */
  readonly spec: TaskSpec;
  readonly networking: ContainerNetworking;
  /** Host files to mount into the container, such as secrets and configs. */
  readonly files: readonly PlannedFile[];
}

interface PlannedFile {
  readonly source: string;
  readonly target: string;
  /** Whether the container may write to the file. */
  readonly isWritable?: true;
}
