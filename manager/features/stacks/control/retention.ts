import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import { getIngressSecretNames } from "../../../../model/http/ingress.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { tolerateInvalidSpec } from "../../../../model/service/invalid-spec.ts";
import { listRevisions } from "../../../../model/service/revision.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { StackObjectChange } from "../../../../model/stack/api.ts";
import { fileKinds } from "../../../../model/stack/file-versions.ts";
import type { StackPlan, StackRevision } from "../../../../model/stack/stack.ts";
import { isTerminal } from "../../../../model/task/task.ts";
import { requireRow } from "../../../control/check.ts";
import type { Draft } from "../../../store/draft.ts";
import { countJsonBytes } from "../../../store/entry-size.ts";
import { referenceKey } from "../../../store/index.ts";
import {
  type Deploy,
  findOrigin,
  findPrevious,
  findPreviousVersion,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
} from "../history.ts";
import { selectObsolete } from "../prune.ts";
import { listFileUses, listMountedFiles } from "./files.ts";
import { type Actor, attempt, executeAs } from "./request.ts";

const revisionsMax = 10;
/** For the plans and specs of one stack, which every manager holds in memory and in each snapshot. */
const historyBytesMax = 8 * 1024 * 1024;

/** Adds a revision, or replaces the revision with the same number. */
export function putRevision(draft: Draft, stack: string, revision: StackRevision): void {
  const row = requireRow(draft, "stack", stack);
  const index = row.revisions.findIndex(({ number }) => number === revision.number);
  draft.put("stack", {
    ...row,
    revisions: index < 0 ? [...row.revisions, revision] : row.revisions.with(index, revision),
  });
}

/**
 * Drops the oldest revisions that exceed the limits. The last revision always stays, and so do the last two successful
 * versions, because the newer version can still turn into a failure. A deploy stays as long as a rollback points at it.
 */
export function trimHistory(draft: Draft, stack: string): void {
  const deploys = listDeploys(draft, stack);
  const [last, success] = [deploys.at(-1), deploys.findLast(hasSucceeded)];
  const required = [
    last,
    success,
    last && findPrevious(last, deploys),
    success && findPreviousVersion(success, deploys),
    deploys.find(({ revision }) => revision.number === last?.revision.rollbackTo),
  ];
  let kept = deploys;
  while (kept.length > revisionsMax || countHistoryBytes(draft, kept) > historyBytesMax) {
    const origins = kept.flatMap((deploy) => (deploy.revision.kind === "deploy" ? [] : [findOrigin(deploy, deploys)]));
    const oldest = kept.find((deploy) => !required.includes(deploy) && !origins.includes(deploy));
    if (oldest === undefined) break;
    kept = kept.filter((deploy) => deploy !== oldest);
    draft.drop("stackPlan", oldest.plan.id);
  }
  draft.put("stack", { ...requireRow(draft, "stack", stack), revisions: kept.map(({ revision }) => revision) });
  dropUnusedSpecs(draft, stack);
}

function countHistoryBytes(draft: Draft, deploys: readonly Deploy[]): number {
  const rows = [...deploys.map(({ plan }) => plan), ...[...listSpecIds(deploys)].map((id) => draft.stackSpec(id))];
  return rows.reduce((sum, row) => sum + countJsonBytes(row), 0);
}

function listSpecIds(deploys: readonly Deploy[]): ReadonlySet<string> {
  const entries = deploys.flatMap(({ plan }) => [...listRecordedServices(plan), ...plan.reservations]);
  return new Set(entries.map(({ specId }) => specId));
}

export function forgetStack(draft: Draft, stack: string): void {
  for (const { plan } of listDeploys(draft, stack)) draft.drop("stackPlan", plan.id);
  const row = draft.stack(stack);
  if (row === undefined || (row.preview ?? row.takeover) === undefined) draft.drop("stack", stack);
  else draft.put("stack", { ...row, revisions: [] });
  dropUnusedSpecs(draft, stack);
}

function dropUnusedSpecs(draft: Draft, stack: string): void {
  const usedIds = listSpecIds(listDeploys(draft, stack));
  for (const { id } of [...draft.find("stackSpec", "stack", stack)]) if (!usedIds.has(id)) draft.drop("stackSpec", id);
}

interface UnusedObject {
  readonly change: StackObjectChange;
  readonly command: Command;
}

type PruneExceptions = StackPlan["pruneExcept"];

/** Lists the outdated versions of the stack's files. With `except`, also lists the objects to prune. */
export function listUnusedObjects(draft: Draft, stack: string, except: PruneExceptions): readonly UnusedObject[] {
  const files = fileKinds.flatMap((kind) => {
    const keptNames = except && (except[kind === "secret" ? "Secrets" : "Configs"] ?? []);
    const own = [...draft.all(kind)].filter(({ spec }) => spec.Labels[stackLabel] === stack);
    return selectObsolete(own, keptNames).map((file) => ({ kind, ...file }));
  });
  const neededKeys = files.length === 0 ? new Set() : listNeededFiles(draft);
  const unusedFiles = files
    .filter(({ kind, row }) => !neededKeys.has(referenceKey(kind, row.spec.Name)))
    .map(
      ({ kind, row: { id, spec }, reason }): UnusedObject => ({
        change: { Kind: kind, Name: spec.Name, Effect: "remove", Details: [reason] },
        command: kind === "secret" ? { kind: "removeSecret", id: asId(id) } : { kind: "removeConfig", id: asId(id) },
      }),
    );
  return except === undefined ? unusedFiles : [...unusedFiles, ...listUnusedNetworks(draft, stack, except.Networks)];
}

function listUnusedNetworks(draft: Draft, stack: string, keptNames: readonly string[] = []): readonly UnusedObject[] {
  const isUsed = (id: string): boolean =>
    draft.find("service", "network", id).some(({ removedAt, attachedTo }) => (removedAt ?? attachedTo) === undefined);
  return [...draft.networks()]
    .filter(({ spec, removedAt }) => removedAt === undefined && spec.Labels[stackLabel] === stack)
    .filter(({ id, spec }) => !keptNames.includes(spec.Name) && !isUsed(id))
    .map(({ id, spec }) => ({
      change: { Kind: "network", Name: spec.Name, Effect: "remove", Details: ["unused"] },
      command: { kind: "removeNetwork", id },
    }));
}

/** Returns the files that a task or a rollback may need. Other stacks count too, because they can use external files. */
function listNeededFiles(draft: Draft): ReadonlySet<string> {
  const services = [...draft.services()].filter(({ removedAt }) => removedAt === undefined);
  const deploys = [...draft.all("stack")].flatMap(({ id }) => listDeploys(draft, id));
  const specs = new Set([
    ...services.flatMap((service) => listRevisions(service).map(({ spec }) => spec)),
    ...services.flatMap(({ previousSpec }) => previousSpec ?? []),
    ...deploys
      .filter((deploy) => hasSucceeded(deploy) || deploy.revision.finishedAt === undefined)
      .flatMap(({ plan }) => listRecordedServices(plan).map((entry) => getSpec(draft, entry))),
  ]);
  const tasks = services.flatMap(({ id }) => draft.tasksOfService(id)).filter((task) => !isTerminal(task));
  const uses = [
    ...[...specs].flatMap((spec) => tolerateInvalidSpec(() => listFileUses(spec), [])),
    ...[...new Set(tasks.map(({ spec }) => spec))].flatMap((spec) =>
      tolerateInvalidSpec(() => listMountedFiles(spec), []),
    ),
    ...getIngressSecretNames(draft.ingress()?.settings ?? {}).map((name) => ({ kind: "secret", name }) as const),
  ];
  return new Set(uses.map(({ kind, name }) => referenceKey(kind, name)));
}

/** A failed removal is only a warning, because the next deploy tries again. */
export function* removeObjects(
  draft: Draft,
  objects: readonly UnusedObject[],
  actor: Actor,
): Pausable<{ readonly removed: readonly StackObjectChange[]; readonly warnings: readonly string[] }> {
  const [removed, warnings]: [StackObjectChange[], string[]] = [[], []];
  for (const { change, command } of objects) {
    const { Kind, Name } = change;
    const result = yield* attempt(mapPausably([command], (each) => executeAs(draft, each, actor)));
    const fix = `Deploy with --prune again when the ${Kind} is no longer in use`;
    if (result instanceof SkeinError) warnings.push(`failed to remove ${Kind} ${Name}: ${result.message}. ${fix}`);
    else removed.push(change);
  }
  return { removed, warnings };
}
