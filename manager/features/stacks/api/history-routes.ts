import { badRequest, SkeinError } from "../../../../base/error.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import type { StackRevisionDetails, StackRevisionSummary } from "../../../../model/stack/api.ts";
import type { ComponentPort, ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { getIdParameter } from "../../../api/command-route.ts";
import { buildResponse, formatOptionalRfc3339, formatRfc3339 } from "../../../api/convert/meta.ts";
import { createNameRedactor } from "../../../authz/rbac/redact-names.ts";
import { getVisibleAuthor } from "../../../authz/rbac/visible-view.ts";
import { decideStep } from "../decide.ts";
import { evaluateHealth } from "../health.ts";
import { type Deploy, findRollbackTarget, listDeploys } from "../history.ts";
import { describeServices } from "../service-status.ts";

export const historyHandlers = { listRevisions, inspectRevision };

interface History {
  readonly view: View;
  readonly caller: Caller;
  readonly deploys: readonly Deploy[];
  readonly rollbackTarget: number | undefined;
  readonly redact: (text: string) => string;
}

/** Specs can be compared only before they are redacted. The responses contain no specs. */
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
  const rollbackTarget = stack && findRollbackTarget(view, stack)?.revision.number;
  return { view, caller, deploys: stack === undefined ? [] : listDeploys(view, stack.id), rollbackTarget, redact };
}

function listRevisions(manager: ManagerBackend, call: Call): ApiResponse {
  const history = readHistory(manager, call);
  return json(
    200,
    history.deploys.map((deploy) => summarize(deploy, history)),
  );
}

function inspectRevision(manager: ManagerBackend, call: Call): ApiResponse {
  const number = call.params["number"] ?? "";
  if (!/^\d{1,9}$/.test(number))
    throw badRequest(`invalid revision '${number}': use a number from the stack's history`);
  const history = readHistory(manager, call);
  const { view, redact } = history;
  const deploy = history.deploys.find(({ revision }) => revision.number === Number(number));
  if (deploy === undefined)
    throw new SkeinError("NOT_FOUND", { kind: "revision", name: `${number} of stack ${getIdParameter(call)}` });
  const { plan, revision } = deploy;
  const input = { view, now: manager.now(), getHealth: (service: ConfiguredService) => evaluateHealth(view, service) };
  const decision = revision.finishedAt === undefined ? decideStep(deploy, input) : undefined;
  const details: StackRevisionDetails = {
    ...summarize(deploy, history),
    ...(decision?.kind === "wait" && decision.reason !== undefined && { WaitingFor: decision.reason }),
    ...(revision.failure && { Failure: revision.failure }),
    Services: describeServices(deploy, input).map((status) =>
      status.Message === undefined ? status : { ...status, Message: redact(status.Message) },
    ),
    Steps: listSteps(view, deploy),
    Removed: (plan.removed ?? []).map(({ Kind, Name }) => ({ Kind, Name })),
    Warnings: (plan.laterWarnings ?? []).map(redact),
  };
  return json(200, details);
}

function listSteps(view: View, { plan, revision }: Deploy): StackRevisionDetails["Steps"] {
  return plan.steps.slice(0, revision.step).flatMap((step) => {
    if (step.kind !== "unreserve") return "name" in step ? [{ Kind: step.kind, Name: step.name }] : [];
    const removed = plan.reservations.filter(({ name }) => view.serviceByName(name) === undefined);
    return removed.map(({ name }) => ({ Kind: "remove", Name: name }));
  });
}

function summarize({ revision, plan }: Deploy, { caller, rollbackTarget, redact }: History): StackRevisionSummary {
  const changes = plan.response.Changes.filter(({ Kind, Effect }) => Kind === "service" && Effect !== "keep");
  return buildResponse<StackRevisionSummary>({
    Number: revision.number,
    Kind: revision.kind,
    State: revision.state,
    CreatedAt: formatRfc3339(revision.createdAt),
    FinishedAt: formatOptionalRfc3339(revision.finishedAt),
    By: revision.by && getVisibleAuthor(caller, revision.by),
    Message: revision.message,
    Atomic: revision.isAtomic === true,
    Changed: changes.map(({ Name }) => Name),
    Error: revision.error && redact(revision.error),
    RollbackTo: revision.rollbackTo,
    SupersededBy: revision.supersededBy,
    RolledBackBy: revision.rolledBackBy,
    IsRollbackTarget: revision.number === rollbackTarget,
  });
}
