import type { Caller } from "../../../../model/cluster/access.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import type {
  StackRevisionDetails,
  StackRevisionSpecs,
  StackRevisionSummary,
  StackStatus,
} from "../../../../model/stack/api.ts";
import type { ComponentPort, ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { getIdParameter } from "../../../api/command-route.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "../../../api/convert/meta.ts";
import { listVisibleServices } from "../../../api/rows.ts";
import { createNameRedactor } from "../../../authz/rbac/redact-names.ts";
import { redactSpec } from "../../../authz/rbac/redact-values.ts";
import { getVisibleAuthor } from "../../../authz/rbac/visible-view.ts";
import { evaluateHealth } from "../../../plan/rollout/health.ts";
import { findDefaultTarget } from "../control/rollback-target.ts";
import { decideStep } from "../decide.ts";
import { type Deploy, findOrigin, findStackService, getSpec, listDeploys, listRecordedServices } from "../history.ts";
import { listKeptServices } from "../kept-services.ts";
import { findRecovery } from "../recovery.ts";
import { listRunningServices } from "../running-revisions.ts";
import { createRunsReader, describeOtherServices, describeServices } from "../service-status.ts";
import { describeAction, describeRow } from "./stack-status.ts";

export const historyHandlers = { getStatus, listRevisions, inspectRevision, listSpecs };

interface History {
  readonly view: View;
  readonly caller: Caller;
  readonly deploys: readonly Deploy[];
  readonly rollbackTarget: number | undefined;
  /** By revision number. */
  readonly running: ReadonlyMap<number, readonly string[]>;
  readonly redact: (text: string) => string;
}

/** Specs can be compared only before they are redacted. `listSpecs` therefore redacts the specs itself. */
function createUnrestrictedReader({ view }: ComponentPort): { readonly view: () => View } {
  return { view };
}

/** A hidden stack has no revisions, like a stack that does not exist. */
function readHistory(manager: ManagerBackend, call: Call): History {
  const { caller } = call;
  const stack = manager.view().stack(getIdParameter(call));
  const view = caller.role === "admin" ? manager.view() : manager.getComponent(createUnrestrictedReader).view();
  let redactor: History["redact"] | undefined;
  const redact = (text: string): string => {
    redactor ??= createNameRedactor(caller, view);
    return redactor(text);
  };
  const deploys = stack === undefined ? [] : listDeploys(view, stack.id);
  const target = findDefaultTarget(view, deploys)?.revision;
  const rollbackTarget = target?.rollbackTo ?? target?.number;
  return { view, caller, deploys, rollbackTarget, running: listRunningServices(view, deploys), redact };
}

function listRevisions(manager: ManagerBackend, call: Call): ApiResponse {
  const history = readHistory(manager, call);
  return json(
    200,
    history.deploys.map((deploy) => summarize(deploy, history)),
  );
}

/** `revision` decides which of several revisions with the same spec a service is listed under. */
function getStatus(manager: ManagerBackend, call: Call): ApiResponse {
  const [{ view, deploys, redact }, stack] = [readHistory(manager, call), getIdParameter(call)];
  const deploy = deploys.find(({ revision }) => `${revision.number}` === call.query.get("revision")) ?? deploys.at(-1);
  const listRuns = createRunsReader(view, deploy);
  const Services = listVisibleServices(manager.view())
    .flatMap(({ spec }) => findStackService(view, stack, spec.Name) ?? [])
    .map((service) => ({ ...describeRow(view, service), Runs: listRuns(service) }))
    .sort((left, right) => (left.Name < right.Name ? -1 : 1));
  const stored = manager.view().stack(stack)?.action;
  const action = stored && describeAction(view, stack, stored, manager.now());
  const Action = action && {
    ...action,
    Progress: action.Progress.map(redact),
    Warnings: action.Warnings.map(redact),
    ...(action.Error !== undefined && { Error: redact(action.Error) }),
  };
  return json(200, { Services, ...(Action && { Action }) } satisfies StackStatus);
}

function requireDeploy({ deploys }: History, call: Call): Deploy {
  const number = call.params["number"] ?? "";
  if (!/^\d{1,9}$/.test(number))
    throw badRequest(`invalid revision '${number}': use a number from the stack's history`);
  const deploy = deploys.find(({ revision }) => revision.number === Number(number));
  if (deploy === undefined)
    throw new SkeinError("NOT_FOUND", { kind: "revision", name: `${number} of stack ${getIdParameter(call)}` });
  return deploy;
}

function inspectRevision(manager: ManagerBackend, call: Call): ApiResponse {
  const history = readHistory(manager, call);
  const { view, redact } = history;
  const deploy = requireDeploy(history, call);
  const { plan, revision } = deploy;
  const input = { view, now: manager.now(), getHealth: (service: ConfiguredService) => evaluateHealth(view, service) };
  const decision = revision.finishedAt === undefined ? decideStep(deploy, input) : undefined;
  const recovery = deploy === history.deploys.at(-1) ? findRecovery(view, history.deploys) : undefined;
  const details: StackRevisionDetails = {
    ...summarize(deploy, history),
    ...(decision?.kind === "wait" && decision.reason !== undefined && { WaitingFor: decision.reason }),
    ...(revision.failure && { Failure: revision.failure }),
    ...(recovery && { Recovery: recovery }),
    ...(plan.response.KeptDetails && { KeptDetails: plan.response.KeptDetails.map(redact) }),
    Services: describeServices(deploy, input).map((status) =>
      status.Message === undefined ? status : { ...status, Message: redact(status.Message) },
    ),
    OtherServices: describeOtherServices(deploy, view),
    Steps: listSteps(view, deploy),
    Removed: (plan.removed ?? []).map(({ Kind, Name }) => ({ Kind, Name })),
    InitialWarnings: plan.response.Warnings.map(redact),
    Warnings: (plan.laterWarnings ?? []).map(redact),
  };
  return json(200, details);
}

function listSpecs(manager: ManagerBackend, call: Call): ApiResponse {
  const history = readHistory(manager, call);
  const { plan } = requireDeploy(history, call);
  const Services = listRecordedServices(plan).map((entry) => {
    const spec = getSpec(history.view, entry);
    return { Spec: call.caller.role === "view" ? redactSpec(spec) : spec, DependsOn: entry.dependsOn };
  });
  return json(200, { Services, Networks: plan.networks } satisfies StackRevisionSpecs);
}

function listSteps(view: View, { plan, revision }: Deploy): StackRevisionDetails["Steps"] {
  return plan.steps.slice(0, revision.step).flatMap((step) => {
    if (step.kind !== "unreserve") return "name" in step ? [{ Kind: step.kind, Name: step.name }] : [];
    const removed = plan.reservations.filter(({ name }) => view.serviceByName(name) === undefined);
    return removed.map(({ name }) => ({ Kind: "remove", Name: name }));
  });
}

function summarize(deploy: Deploy, history: History): StackRevisionSummary {
  const [{ revision, plan }, { view, caller, deploys, rollbackTarget, running, redact }] = [deploy, history];
  const origin = revision.kind === "deploy" ? undefined : findOrigin(deploy, deploys)?.revision;
  const kept = listKeptServices(view, deploy, deploys);
  return buildResponse<StackRevisionSummary>({
    Number: revision.number,
    Kind: revision.kind,
    State: revision.state,
    CreatedAt: formatRfc3339(revision.createdAt),
    FinishedAt: formatOptionalRfc3339(revision.finishedAt),
    By: revision.by && getVisibleAuthor(caller, revision.by),
    Message: revision.message,
    Atomic: revision.onFailure !== "stay",
    Changed: listChangedNames(deploy),
    Error: revision.error && redact(revision.error),
    RollbackTo: revision.rollbackTo,
    Kept: kept.length === 0 ? undefined : kept,
    SupersededBy: revision.supersededBy,
    RolledBackBy: revision.rolledBackBy,
    IsRollbackTarget: revision.number === rollbackTarget,
    Origin: origin && { Number: origin.number, ...(origin.message !== undefined && { Message: origin.message }) },
    Running: running.get(revision.number) ?? [],
    Images: Object.fromEntries(
      listRecordedServices(plan).map((entry) => [entry.name, getSpec(view, entry).TaskTemplate.ContainerSpec.Image]),
    ),
  });
}

function listChangedNames({ plan, revision }: Deploy): readonly string[] {
  const reached = new Set(plan.steps.slice(0, revision.step).flatMap((step) => ("name" in step ? [step.name] : [])));
  const isCutShort = revision.finishedAt !== undefined && revision.step < plan.steps.length;
  return plan.response.Changes.filter(({ Kind, Effect }) => Kind === "service" && Effect !== "keep")
    .map(({ Name }) => Name)
    .filter((name) => !isCutShort || reached.has(name));
}
