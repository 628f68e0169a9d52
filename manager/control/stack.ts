import type { Labels } from "../../model/cluster/meta.ts";
import { stackLabel } from "../../model/labels/affinity.ts";
import type { Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import type { Draft } from "../store/draft.ts";

/*
 * `stack deploy` reads what a stack contains, creates what is missing, and replaces each service's whole spec with that of the compose
 * file. Two deploys of the same stack may run at the same time, and neither must fail because the other one was faster.
 */

/** The label that docker's command and Skein's set only on services of compose files. It contains the image as the file names it. */
const imageLabel = "com.docker.stack.image";

interface Named {
  readonly Name: string;
  readonly Labels: Labels;
}

/** Whether an existing object and a requested one are the same object of one stack. */
export function isSameStackObject(there: Named, asked: Named): boolean {
  const stack = asked.Labels[stackLabel];
  return stack !== undefined && stack === there.Labels[stackLabel] && asked.Name === there.Name;
}

/**
 * Returns the spec if it comes from a compose file, for a service of the same stack. It may then replace a spec that the caller has not
 * seen, because the file defines all of it. A compose file names networks; a spec that a client has read and changed contains their ids.
 */
export function deployedSpec(draft: Draft, { spec: there }: Service, asked: ServiceSpec): ServiceSpec | undefined {
  if (!isSameStackObject(there, asked) || asked.Labels[imageLabel] === undefined) return undefined;
  const { Networks = [], ForceUpdate } = asked.TaskTemplate;
  if (Networks.length === 0 || Networks.some(({ Target }) => draft.get("network", Target) !== undefined))
    return undefined;
  // Keeps a restart that was requested after the deploy had read the service.
  const newest = Math.max(ForceUpdate, there.TaskTemplate.ForceUpdate);
  return { ...asked, TaskTemplate: { ...asked.TaskTemplate, ForceUpdate: newest } };
}
