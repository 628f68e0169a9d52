import type { Command, CommandResult } from "../../model/cluster/command.ts";
import { clamp, parseAutoscale, withReplicas } from "../../model/labels/autoscale.ts";
import { getMode } from "../../model/service/service.ts";
import type { Draft } from "../store/draft.ts";
import { done, requireRow } from "./check.ts";
import type { Context } from "./context.ts";

/**
 * Changes a service's replicas. This is no update of the service, so the previous spec and the progress of a running update stay as they
 * are.
 */
export function autoscaleService(
  draft: Draft,
  { id, from, replicas, reason }: Command & { kind: "autoscaleService" },
  { now }: Context,
): CommandResult {
  const service = requireRow(draft, "service", id);
  const range = parseAutoscale(service.spec);
  const mode = getMode(service.spec.Mode);
  // A user has changed the service meanwhile.
  if (range === undefined || mode.kind !== "replicated" || mode.replicas !== from) return done;
  const spec = withReplicas(service.spec, clamp(replicas, range));
  draft.put("service", { ...service, spec, scale: { asked: from, ...service.scale, chosen: { at: now, reason } } });
  return done;
}
