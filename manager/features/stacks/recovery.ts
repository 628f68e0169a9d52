import type { View } from "../../../model/cluster/view.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { isJob } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { StackRecovery } from "../../../model/stack/api.ts";
import { toStoppedSpec } from "../../../model/stack/order.ts";
import { listDataSources } from "../../../model/stack/spec.ts";
import { exitedOnItsOwn } from "../../../model/task/task.ts";
import { evaluateReplicas, listCurrentReplicas } from "../../plan/rollout/health.ts";
import { getServedSpec } from "./baseline.ts";
import { type Deploy, findFallback, findStackService, getSpec, hasSucceeded, wasBlocked } from "./history.ts";
import { findDataRisk, findOlderSpec, indexSpecs, listKeptServices, mayBeWorking } from "./kept-services.ts";
import { isOnSpec, toRecordedSpec } from "./recorded-spec.ts";
import { hasOnlyOwnFiles } from "./warnings/images.ts";

/* Chooses the services that a manual rollback should keep. Every rollback command that Skein advises comes from here. */

export interface KeptVersion {
  readonly spec: ServiceSpec;
  readonly extensionLabels: readonly string[] | undefined;
  /** Whether an unsuccessful rollback has taken the service off this spec. */
  readonly isReplaced: boolean;
}

/** Returns the spec that `--keep` gives a service: its current spec, without the changes of the rollbacks that have just failed. */
export function findKeptVersion(view: View, deploys: readonly Deploy[], name: string): KeptVersion | undefined {
  const service = findStackService(view, deploys[0]?.stack ?? "", name);
  let version: KeptVersion | undefined = service && {
    spec: toRecordedSpec(view, getServedSpec(service)),
    extensionLabels: service.composeFile?.extensionLabels,
    isReplaced: false,
  };
  const current = version?.spec;
  for (const deploy of deploys.toReversed()) {
    const { revision, plan } = deploy;
    if (revision.kind !== "rollback" || hasSucceeded(deploy)) break;
    const prior = plan.prior?.find((entry) => entry.name === name);
    const spec = prior && view.stackSpec(prior.specId)?.spec;
    if (spec !== undefined && (version === undefined || isResultOf(view, deploy, version.spec, spec)))
      version = { spec, extensionLabels: prior?.extensionLabels, isReplaced: true };
  }
  // A later rollback may have returned the service to that spec.
  const isBack =
    version &&
    current &&
    isSame(current.Mode, version.spec.Mode) &&
    isStopped(current) === isStopped(version.spec) &&
    isOnSpec(view, current, version.spec);
  return version && { ...version, isReplaced: version.isReplaced && isBack !== true };
}

/** Whether a step of the rollback has turned the spec `prior` into `spec`. */
function isResultOf(view: View, { plan, revision }: Deploy, spec: ServiceSpec, prior: ServiceSpec): boolean {
  const entry = plan.services.find(({ name }) => name === spec.Name);
  return plan.steps.slice(0, revision.step).some((step) => {
    if (!("name" in step) || step.name !== spec.Name) return false;
    if (step.kind === "stop") return isOnSpec(view, spec, toStoppedSpec(prior));
    return entry !== undefined && entry.effect !== "keep" && isOnSpec(view, spec, getSpec(view, entry));
  });
}

/** Returns the services that have, or had before a failed rollback, data with which the target's spec may not work. */
export function listServicesAtRisk(view: View, deploys: readonly Deploy[], target: Deploy): readonly KeptVersion[] {
  const [{ stack }, failure] = [target, deploys.at(-1)?.revision.failure];
  const targetSpecs = indexSpecs(view, target);
  const names = new Set(deploys.flatMap(({ plan }) => plan.services.map(({ name }) => name)));
  const hasFailed = (name: string): boolean => {
    const service = findStackService(view, stack, name);
    if (service === undefined || failure?.Service === name) return true;
    // A task in a crash loop is running at times.
    return (
      evaluateReplicas(view, service).kind !== "running" || listCurrentReplicas(view, service).some(exitedOnItsOwn)
    );
  };
  return [...names].flatMap((name) => {
    const [version, service] = [findKeptVersion(view, deploys, name), findStackService(view, stack, name)];
    if (version === undefined || isJob(version.spec)) return [];
    const { spec, isReplaced } = version;
    // A failed rollback may have created the service again that had the data before a rename.
    const older = findOlderSpec(
      spec,
      targetSpecs,
      (other) => !isReplaced && findStackService(view, stack, other) !== undefined,
    );
    const risk = older && findDataRisk(spec, older);
    if (older === undefined || risk === undefined) return [];
    if (risk === "image" && [spec, older].every((each) => hasOnlyOwnFiles(view, each, listDataSources(spec))))
      return [];
    const isAtRisk = isReplaced ? hasFailed(older.Name) : service !== undefined && mayBeWorking(view, service, failure);
    return isAtRisk ? [version] : [];
  });
}

/** Returns the rollback to advise for the latest revision, if that revision is paused or has failed. */
export function findRecovery(view: View, deploys: readonly Deploy[]): StackRecovery | undefined {
  const [last, fallback, success] = [deploys.at(-1), findFallback(deploys), deploys.findLast(hasSucceeded)];
  if (last === undefined || fallback === undefined || success === undefined) return undefined;
  const { kind, state, rollbackTo } = last.revision;
  if (state !== "paused" && state !== "failed") return undefined;
  if (rollbackTo !== undefined && wasBlocked(last))
    return { To: rollbackTo, Keep: listKeptServices(view, last, deploys).map(({ Name }) => Name), IsRepeat: true };
  const toRecovery = (target: Deploy, kept = listServicesAtRisk(view, deploys, target)): StackRecovery => ({
    To: target.revision.number,
    Keep: kept.map(({ spec }) => spec.Name),
  });
  const atRisk = listServicesAtRisk(view, deploys, fallback);
  if (kind !== "rollback" || atRisk.some(({ isReplaced }) => isReplaced)) return toRecovery(fallback, atRisk);
  // The target has failed for another reason than data, so it would fail again.
  const isSameVersion =
    success === fallback ||
    (success.revision.rollbackTo === rollbackTo && listKeptServices(view, success, deploys).length === 0);
  return isSameVersion ? { ...toRecovery(fallback, atRisk), IsRepeat: true } : toRecovery(success);
}
