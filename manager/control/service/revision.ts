import { omit } from "../../../base/collections.ts";
import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { isStopped, withStoppedLabel } from "../../../model/labels/stopped.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import {
  getCurrentRevision,
  getRevisionsAfterRollback,
  listRevisions,
  type RevisionOrigin,
  withRollbackAuth,
} from "../../../model/service/revision.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import { getAutomaticRollback } from "../../../model/service/update-failure.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { Draft } from "../../store/draft.ts";
import { done, requireRow } from "../check.ts";
import type { Context } from "../context.ts";
import { finalizeManualRollback } from "./held-update.ts";
import { getRolledBackJobFields } from "./job.ts";
import { checkRollback, getRollbackStatus, rollBack } from "./service.ts";

/** Rolls the service back or forward to the revision with the given number, or to its previous spec. Does not start or stop the service. */
export function rollBackTo(
  draft: Draft,
  { id, revision, by, isExact = false }: Command & { kind: "rollBackService" },
  context: Context,
): CommandResult {
  const { now } = context;
  const service = getRequestedService(requireRow(draft, "service", id));
  if (revision === undefined) return rollBack(draft, service, context, { by, isExact });
  const { number, spec } = getCurrentRevision(service);
  if (number === revision) throw precondition(`service ${spec.Name} is already at revision ${revision}`);
  const target = service.revisions?.find((candidate) => candidate.number === revision);
  if (target === undefined)
    throw precondition(`service ${spec.Name} has no revision ${revision}; ${formatAvailableRevisions(service)}`);
  if (target.wasHeld === true) {
    throw precondition(
      `revision ${revision} of service ${spec.Name} never passed its release command or canary: choose another revision, or deploy that version again`,
    );
  }
  const version = { spec: withStoppedLabel(target.spec, isStopped(spec)), specVersion: target.specVersion };
  const { to, warnings, keepsAll } = checkRollback(draft, service, version, { context, isExact });
  if (keepsAll) return { warnings };
  const message = `manually requested rollback to revision ${revision}`;
  draft.put("service", getRestoredService(service, to, { now, by, message }));
  return { warnings };
}

/** Returns the service at the start of a rollback to a validated spec. */
export function getRestoredService(
  service: ConfiguredService,
  to: Pick<ConfiguredService, "spec" | "specVersion">,
  { now, by, message }: RevisionOrigin & { readonly message: string },
): ConfiguredService {
  const { spec, specVersion } = service;
  const { runs: _, ...rest } = withRollbackAuth(service, to.spec);
  const rolledBack: ConfiguredService = {
    ...rest,
    ...getRevisionsAfterRollback(service, to, { now, by }),
    previousSpec: spec,
    previousSpecVersion: specVersion,
    ...getRollbackStatus(service, message, now),
    ...getRolledBackJobFields(service, to.spec, now),
  };
  return finalizeManualRollback(service, rolledBack);
}

/** Stops reporting an automatic rollback as a problem. The failed revision stays marked in the history. */
export function dismissRollback(draft: Draft, { id }: Command & { kind: "dismissRollback" }): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", id));
  if (getAutomaticRollback(service) === undefined)
    throw precondition(`service ${service.spec.Name} has no automatic rollback to dismiss`);
  draft.put("service", omit(service, ["automaticRollback"]));
  return done;
}

function formatAvailableRevisions(service: Service): string {
  return `available revisions: ${listRevisions(service)
    .map(({ number }) => number)
    .join(", ")}`;
}
