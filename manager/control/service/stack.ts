import type { Labels } from "../../../model/cluster/meta.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { isServiceLabel } from "../../../model/labels/registry.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import { type ComposeOrigin, isComposeSpec } from "../../../model/service/compose-origin.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { Draft } from "../../store/draft.ts";

/*
 * `stack deploy` reads a stack's objects, creates the missing objects, and replaces each service's spec with the spec
 * from the compose file. Two deploys of the same stack may run concurrently. A deploy must not fail just because the
 * other deploy made a change first.
 */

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
 * may overwrite concurrent changes, because the file defines the whole service.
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

/** Whether `stack deploy` has sent the spec. */
export function isFromComposeFile(draft: Draft, spec: ServiceSpec): boolean {
  return isComposeSpec(spec, (target) => draft.get("network", target) !== undefined);
}

/** Stores `Service.composeFile`. It can change while the spec stays the same, if a setting moves within the file. */
export function recordComposeOrigin(
  draft: Draft,
  id: string | undefined,
  composeFile: ComposeOrigin | undefined,
): void {
  const service = id === undefined ? undefined : draft.get("service", id);
  if (service === undefined || composeFile === undefined) return;
  const isUnchanged =
    service.composeFile === undefined && composeFile.names === undefined
      ? // An unchanged deploy must not write a service that has no settings, only to add the field.
        draft.before("service", service.id) === service && !Object.keys(service.spec.Labels).some(isServiceLabel)
      : isSame(service.composeFile, composeFile);
  if (!isUnchanged) draft.put("service", { ...service, composeFile });
}
