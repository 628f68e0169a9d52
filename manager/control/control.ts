import { unreachable } from "../../base/assert.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { Draft } from "../store/draft.ts";
import { addAlert, recordAlertDelivery, removeAlert } from "./alert.ts";
import { attach } from "./attachment.ts";
import { recordChange, recordDeniedRequests, recordRejection } from "./audit.ts";
import { autoscaleService } from "./autoscale.ts";
import { done } from "./check.ts";
import { seedCluster, updateCluster } from "./cluster.ts";
import type { Context } from "./context.ts";
import { putGrant, removeGrant } from "./grant.ts";
import { applyOnce } from "./keyed-change.ts";
import { createNetwork, removeNetwork } from "./network.ts";
import { joinNode, removeNode, setManager, setRole, takeOver, updateNode } from "./node.ts";
import { createSecretOrConfig, removeSecretOrConfig, updateSecretOrConfig } from "./payload.ts";
import { rebalanceService } from "./rebalance.ts";
import { adoptBackup, resumeSchedules } from "./restore.ts";
import { rollBackTo } from "./revision.ts";
import { finishRotation, markNodesRotated } from "./root.ts";
import { createService, removeService, updateService } from "./service.ts";
import { restartService, stopService } from "./service-stop.ts";
import { enforceSizeLimits } from "./size-limits.ts";
import { activateUnlockKey } from "./unlock-keys.ts";
import { forgetVolume, rejectRemovalWithData, reportVolumes, useVolume } from "./volume.ts";

/** Writes the result of a command to the draft. If it throws SkeinError, the draft must be discarded, so callers pass a sub-draft. */
export function execute(draft: Draft, command: Command, context: Context): CommandResult {
  const { key } = command;
  // A denial is not stored under the idempotency key, because the same request may succeed later.
  if (command.kind === "noteRefusal") return recordRejection(draft, command, context);
  if (command.kind === "noteRefusedRequests") return recordDeniedRequests(draft, command.requests, context.now);
  if (key === undefined) return executeAndAudit(draft, command, context);
  return applyOnce(draft, key, context.now, () => executeAndAudit(draft, command, context));
}

function executeAndAudit(draft: Draft, command: WriteCommand, context: Context): CommandResult {
  const result = dispatch(draft, command, context);
  enforceSizeLimits(draft, command);
  recordChange(draft, command, { result, context });
  return result;
}

type WriteCommand = Exclude<Command, { readonly kind: "noteRefusal" | "noteRefusedRequests" }>;

function dispatch(draft: Draft, command: WriteCommand, context: Context): CommandResult {
  switch (command.kind) {
    case "createService":
      return createService(draft, command, context);
    case "updateService":
      return updateService(draft, command, context);
    case "removeService":
      return removeService(draft, command, context);
    case "stopService":
      return stopService(draft, command, context);
    case "rollBackService":
      return rollBackTo(draft, command, context);
    case "rebalanceService":
      return rebalanceService(draft, command, context);
    case "autoscaleService":
      return autoscaleService(draft, command, context);
    case "restartService":
      return restartService(draft, command, context);
    case "attach":
      return attach(draft, command, context);
    case "createNetwork":
      return createNetwork(draft, command.spec, context);
    case "removeNetwork":
      return removeNetwork(draft, command.id, context);
    case "updateNode":
      return updateNode(draft, command, context);
    case "removeNode":
      rejectRemovalWithData(draft, command, context);
      return removeNode(draft, command, context);
    case "updateCluster":
      return updateCluster(draft, command, context);
    case "finishRoot":
      return finishRotation(draft, command);
    case "expectOnRoot":
      return markNodesRotated(draft, command);
    case "tellUnlockKey":
      return activateUnlockKey(draft, command);
    case "createSecret":
    case "createConfig":
      return createSecretOrConfig(draft, command.kind === "createSecret" ? "secret" : "config", command.spec, context);
    case "updateSecret":
    case "updateConfig":
      return updateSecretOrConfig(draft, command.kind === "updateSecret" ? "secret" : "config", command);
    case "removeSecret":
    case "removeConfig":
      return removeSecretOrConfig(draft, command.kind === "removeSecret" ? "secret" : "config", command.id);
    case "reportVolumes":
      return reportVolumes(draft, command, context);
    case "useVolume":
      return useVolume(draft, command, context);
    case "forgetVolume":
      return forgetVolume(draft, command, context);
    case "putGrant":
      return putGrant(draft, command.grant, context);
    case "addAlert":
      return addAlert(draft, command.alert, context);
    case "removeAlert":
      return removeAlert(draft, command.id);
    case "noteTold":
      return recordAlertDelivery(draft, command);
    case "removeGrant":
      return removeGrant(draft, command.id);
    case "joinNode":
      return joinNode(draft, command, context);
    case "seedCluster":
      return seedCluster(draft, command, context);
    case "setManager":
      return setManager(draft, command);
    case "takeOver":
      return takeOver(draft, command);
    case "noteBackup":
      return done;
    case "restoreBackup":
      return adoptBackup(draft, command, context);
    case "resumeSchedules":
      return resumeSchedules(draft);
    case "setRole":
      return setRole(draft, command);
    default:
      return unreachable(command);
  }
}
