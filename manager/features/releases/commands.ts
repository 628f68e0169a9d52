import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import type { HeldService, HeldUpdateStatus } from "../../../model/release/hold.ts";
import { getAttemptKey, getRequestedService, isCanaryPhase, isHeld } from "../../../model/release/hold.ts";
import {
  failCanaries,
  finishRelease,
  getRollingUpdateStatus,
  withUpdateStatus,
} from "../../../model/release/transitions.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { precondition } from "../../../model/shared/error.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { createActionRoute } from "../../api/command-route.ts";
import { parseStrictBoolean } from "../../api/http/query.ts";
import { requireOwnService } from "../../authz/rbac/commands.ts";
import { done, requireRow } from "../../control/check.ts";
import type { CommandTable } from "../../control/commands/definition.ts";
import type { Draft } from "../../store/draft.ts";

type ReleaseCommand =
  | {
      /** Continues an update that is waiting at its release command or canary stage. */
      readonly kind: "promoteService";
      readonly id: ServiceId;
      /** Continues even if the release command has not succeeded or the canary tasks are not healthy. */
      readonly force?: boolean;
      /**
       * Identifies the update attempt to promote (see `getAttemptKey`). Set by the leader, so that the command cannot
       * affect another attempt.
       */
      readonly attempt?: string;
      readonly reason?: string;
    }
  /** Sent by the leader when the canary tasks of the given update attempt return too many errors. */
  | { readonly kind: "failCanary"; readonly id: ServiceId; readonly attempt: string; readonly reason: string };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly releases: ReleaseCommand;
  }
}

export const commands: CommandTable<ReleaseCommand> = {
  promoteService: {
    routes: [createActionRoute("promote", ({ query }) => ({ force: parseStrictBoolean(query, "force") }))],
    access: requireOwnService,
    audit: {
      table: "service",
      action: "service promote",
      getDetails: ({ force, reason }) => (force === true ? ["forced"] : [reason ?? []].flat()),
    },
    apply: promoteService,
  },
  failCanary: {
    access: "admin",
    audit: { table: "service", action: "canary abort", getDetails: ({ reason }) => [reason] },
    apply: failCanary,
  },
};

/** Promotes an update that is on hold, so that the replicas are updated. */
function promoteService(draft: Draft, command: Command & { kind: "promoteService" }): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", command.id));
  if (command.attempt !== undefined && !isCurrentAttempt(service, command.attempt, ["canary_observing"])) return done;
  const { Name } = service.spec;
  if (!isHeld(service)) throw precondition(`service ${Name} has no update that is waiting for promotion`);
  const { hold, message } = service.updateStatus;
  if (hold.phase === "release_running")
    throw precondition(`service ${Name} cannot be promoted while its release command is running: wait for the result`);
  const isHealthy = hold.phase === "canary_ready" || hold.phase === "canary_observing";
  if (!isHealthy && command.force !== true) {
    const effect = isCanaryPhase(hold) ? "update the service anyway" : "skip the release command";
    throw precondition(`service ${Name} is not ready for promotion: ${message}. To ${effect}, use --force`);
  }
  draft.put(
    "service",
    withUpdateStatus(service, isCanaryPhase(hold) ? getRollingUpdateStatus(service) : finishRelease(service)),
  );
  return done;
}

/** Marks a canary update as failed because its error rate is too high. */
function failCanary(draft: Draft, { id, attempt, reason }: Command & { kind: "failCanary" }): CommandResult {
  const service = getRequestedService(requireRow(draft, "service", id));
  if (isCurrentAttempt(service, attempt, ["canary_starting", "canary_observing", "canary_ready"]))
    draft.put("service", withUpdateStatus(service, failCanaries(service, reason)));
  return done;
}

/**
 * Whether the leader's measurements belong to the service's current canary attempt, rather than to an earlier attempt.
 */
function isCurrentAttempt(
  service: ConfiguredService,
  attempt: string,
  phases: readonly HeldUpdateStatus["hold"]["phase"][],
): service is HeldService {
  return isHeld(service) && getAttemptKey(service) === attempt && phases.includes(service.updateStatus.hold.phase);
}
