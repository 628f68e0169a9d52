import type { Labels } from "../../../model/cluster/meta.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { Draft } from "../../store/draft.ts";

/*
 * `stack deploy` reads a stack's objects, creates the missing objects, and replaces each service's spec with the spec
 * from the compose file. Two deploys of the same stack may run concurrently. A deploy must not fail just because the
 * other deploy made a change first.
 */

/**
 * The docker and skein CLIs set this label only on services from compose files. It holds the image as written in the
 * file.
 */
const imageLabel = "com.docker.stack.image";

interface NamedObject {
  readonly Name: string;
  readonly Labels: Labels;
}

/** Whether an existing object and a requested object have the same name and stack. */
export function isSameStackObject(existing: NamedObject, requested: NamedObject): boolean {
  const stack = requested.Labels[stackLabel];
  return stack !== undefined && stack === existing.Labels[stackLabel] && requested.Name === existing.Name;
}

/**
 * Returns the spec if it comes from a compose file and targets a service of the same stack. A spec from a compose file
 * may overwrite concurrent changes, because the file defines the whole service. The origin is detected from the network
 * references: a compose file uses network names, whereas a spec that was read from the API contains IDs.
 */
export function asComposeSpec(draft: Draft, service: Service, requested: ServiceSpec): ServiceSpec | undefined {
  const existing = getRequestedService(service).spec;
  if (!isSameStackObject(existing, requested) || !isFromComposeFile(draft, requested)) return undefined;
  const { ForceUpdate } = requested.TaskTemplate;
  // Keep the higher ForceUpdate counter. A user may have requested a restart after the deploy read the service, and the
  // deploy must not undo that restart.
  const highestForceUpdate = Math.max(ForceUpdate, existing.TaskTemplate.ForceUpdate);
  return { ...requested, TaskTemplate: { ...requested.TaskTemplate, ForceUpdate: highestForceUpdate } };
}

/** Whether `stack deploy` has sent the spec. See `asComposeSpec`. */
export function isFromComposeFile(draft: Draft, { Labels, TaskTemplate: { Networks = [] } }: ServiceSpec): boolean {
  if (Labels[stackLabel] === undefined || Labels[imageLabel] === undefined) return false;
  return Networks.length > 0 && Networks.every(({ Target }) => draft.get("network", Target) === undefined);
}
