import { unreachable } from "../../base/assert.ts";
import type { Command, CommandResult } from "../../model/cluster/command.ts";
import type { Draft } from "../store/draft.ts";
import { addAlert, noteTold, removeAlert } from "./alert.ts";
import { attach } from "./attachment.ts";
import { noteChange, noteRefusal, noteRefusedRequests } from "./audit.ts";
import { autoscaleService } from "./autoscale.ts";
import { done } from "./check.ts";
import { seedCluster, updateCluster } from "./cluster.ts";
import type { Context } from "./context.ts";
import { putGrant, removeGrant } from "./grant.ts";
import { changeOnce } from "./keyed-change.ts";
import { createNetwork, removeNetwork } from "./network.ts";
import { joinNode, removeNode, setManager, setRole, takeOver, updateNode } from "./node.ts";
import { createPayload, removePayload, updatePayload } from "./payload.ts";
import { rebalanceService } from "./rebalance.ts";
import { adoptBackup, resumeSchedules } from "./restore.ts";
import { rollBackTo } from "./revision.ts";
import { expectOnRoot, finishRoot } from "./root.ts";
import { createService, removeService, updateService } from "./service.ts";
import { restartService, stopService } from "./service-stop.ts";
import { enforceSizeLimits } from "./size-limits.ts";
import { tellUnlockKey } from "./unlock-keys.ts";
import { forgetVolume, refuseRemovalWithData, reportVolumes, useVolume } from "./volume.ts";

/** Writes the result of a command to the draft. If it throws SkeinError, the draft must be discarded, so callers pass a sub-draft. */
export function execute(draft: Draft, command: Command, context: Context): CommandResult {
  const { key } = command;
  // A denial is not stored under the idempotency key, because the same request may succeed later.
  if (command.kind === "noteRefusal") return noteRefusal(draft, command, context);
  if (command.kind === "noteRefusedRequests") return noteRefusedRequests(draft, command.requests, context.now);
  if (key === undefined) return noted(draft, command, context);
  return changeOnce(draft, key, context.now, () => noted(draft, command, context));
}

function noted(draft: Draft, command: Changing, context: Context): CommandResult {
  const result = change(draft, command, context);
  enforceSizeLimits(draft, command);
  noteChange(draft, command, { result, context });
  return result;
}

type Changing = Exclude<Command, { readonly kind: "noteRefusal" | "noteRefusedRequests" }>;

function change(draft: Draft, command: Changing, context: Context): CommandResult {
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
      refuseRemovalWithData(draft, command, context);
      return removeNode(draft, command, context);
    case "updateCluster":
      return updateCluster(draft, command, context);
    case "finishRoot":
      return finishRoot(draft, command);
    case "expectOnRoot":
      return expectOnRoot(draft, command);
    case "tellUnlockKey":
      return tellUnlockKey(draft, command);
    case "createSecret":
    case "createConfig":
      return createPayload(draft, command.kind === "createSecret" ? "secret" : "config", command.spec, context);
    case "updateSecret":
    case "updateConfig":
      return updatePayload(draft, command.kind === "updateSecret" ? "secret" : "config", command);
    case "removeSecret":
    case "removeConfig":
      return removePayload(draft, command.kind === "removeSecret" ? "secret" : "config", command.id);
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
      return noteTold(draft, command);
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
