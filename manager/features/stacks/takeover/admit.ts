import type { Instant } from "../../../../base/clock.ts";
import { omit } from "../../../../base/collections.ts";
import { volumeId } from "../../../../model/cluster/volume.ts";
import { dependsOnLabel } from "../../../../model/labels/stack.ts";
import { takeoverLabel } from "../../../../model/labels/takeover.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { precondition } from "../../../../model/shared/error.ts";
import {
  type ComposeProject,
  type ComposeTakeover,
  isAdopting,
  isProjectRunning,
  isSwitching,
  listReplacedContainers,
} from "../../../../model/stack/compose-takeover.ts";
import { findUnfinishedRevision } from "../../../../model/stack/stack.ts";
import { isDeletedCopy, servesTasks } from "../../../../model/volume/copy-state.ts";
import { getConstraints, satisfiesConstraints } from "../../../../scheduler/constraint.ts";
import type { Draft } from "../../../store/draft.ts";
import type { DeployRequest } from "../control/request.ts";
import { listServices } from "../history.ts";
import { listSettingDifferences } from "./differences.ts";
import { listProjectData, listTakeoverLosses } from "./losses.ts";
import { putTakeover } from "./store.ts";

type Source = NonNullable<DeployRequest["takeover"]>;

/** Another revision would inherit a takeover that was confirmed for different specs. */
export function rejectDuringTakeover(draft: Draft, stack: string): void {
  const takeover = draft.stack(stack)?.takeover;
  if (takeover === undefined || !isSwitching(takeover)) return;
  const { phase, project, nodeId } = takeover;
  throw precondition(
    phase === "undoing"
      ? `stack ${stack} is returning to the Compose project ${project.name}: deploy again when its containers are running on ${getNodeName(draft, nodeId)}`
      : `stack ${stack} is taking over the Compose project ${project.name}: wait for the result in "skein stack history ${stack}", or return to Compose with "skein stack rm ${stack}"`,
  );
}

/** Records the takeover that the request asks for, if any. Returns the request with the takeover's losses. */
export function openTakeover(draft: Draft, request: DeployRequest, now: Instant): DeployRequest {
  const { id: stack, takeover: source } = request;
  const earlier = draft.stack(stack)?.takeover;
  if (source === undefined)
    return earlier && isAdopting(earlier) ? withNetworkLabels(request, earlier.project) : request;
  const specs = request.services.map(({ spec }) => spec);
  requireTakeover(draft, request, source, specs);
  const project = withDependencies(withOriginalPolicies(source.project, earlier), specs);
  const stored = { ...project, containers: project.containers.map((container) => omit(container, ["settings"])) };
  putTakeover(
    draft,
    stack,
    { project: stored, nodeId: source.nodeId, phase: "preparing", startedAt: now, phaseAt: now },
    now,
  );
  const losses = listTakeoverLosses({ stack, project, hostname: getNodeName(draft, source.nodeId), specs });
  return {
    ...withNetworkLabels(request, project),
    composeLosses: [...losses, ...(request.composeLosses ?? [])],
    // The return to Compose takes the place of a rollback.
    ...(isProjectRunning(project) && { isAtomic: false }),
  };
}

function requireTakeover(
  draft: Draft,
  { id: stack, preview }: DeployRequest,
  source: Source,
  specs: readonly ServiceSpec[],
): void {
  const { project, nodeId } = source;
  const [node, hostname] = [draft.node(nodeId), getNodeName(draft, nodeId)];
  const reject = (reason: string): never => {
    throw precondition(`failed to take over the Compose project ${project.name} on ${hostname}: ${reason}`);
  };
  const separate = "or pass --compose-project none to deploy without the project";
  if (preview !== undefined || draft.stack(stack)?.preview !== undefined) reject("a preview must have its own data");
  if (listServices(draft, stack).length > 0 || findUnfinishedRevision(draft.stack(stack)) !== undefined)
    reject(`stack ${stack} exists already: remove it first`);
  const owner = [...draft.stacks()].find(
    ({ id, takeover: other }) =>
      id !== stack && other?.nodeId === nodeId && other.project.name === project.name && other.phase !== "undone",
  );
  if (owner !== undefined) reject(`stack ${owner.id} has taken it over: remove that stack, ${separate}`);
  if (node?.spec.Availability !== "active") reject(`run "skein node update --availability active ${hostname}" first`);
  const replacing = specs.filter((spec) => listReplacedContainers(project, spec).length > 0);
  if (replacing.length === 0) reject("the file has none of its services");
  // A staging copy of the same file must not get production's data, even with --yes.
  const differences = replacing.flatMap((spec) => listSettingDifferences(project, spec));
  if (source.isInferred === true && project.name !== stack && differences.length > 0)
    reject(
      `stack ${stack} has another name, and differs in ${differences.join(", ")}: pass --compose-project ${project.name} to replace the project, ${separate}`,
    );
  for (const { Name, TaskTemplate } of replacing)
    if (node !== undefined && !satisfiesConstraints(getConstraints(TaskTemplate), node))
      reject(`the constraints of service ${Name} exclude that node: change them, ${separate}`);
  for (const { source: name, isKept } of listProjectData({ project, specs })) {
    const copy = draft.volume(volumeId(nodeId, name));
    if (isKept && copy !== undefined && (!servesTasks(copy) || isDeletedCopy(copy)))
      reject(
        `its copy of ${name} is not the current copy: run "skein volume use ${name} --node ${hostname}", ${separate}`,
      );
  }
}

/** An earlier takeover may not have restored the restart policies yet. */
function withOriginalPolicies(project: ComposeProject, earlier: ComposeTakeover | undefined): ComposeProject {
  const known = earlier === undefined || earlier.phase === "undone" ? [] : earlier.project.containers;
  const containers = project.containers.map((container) => {
    const { restartPolicy } = known.find(({ id }) => id === container.id) ?? container;
    return { ...container, restartPolicy };
  });
  return { ...project, containers };
}

/** Version 1 of Compose does not record `depends_on` in its containers, so the file has to supply the order. */
function withDependencies(project: ComposeProject, specs: readonly ServiceSpec[]): ComposeProject {
  if (project.containers.some(({ dependsOn }) => dependsOn.length > 0)) return project;
  const containers = project.containers.map((container) => {
    const spec = specs.find((each) => listReplacedContainers(project, each).includes(container));
    const keys = spec?.Labels[dependsOnLabel]?.split(",") ?? [];
    // The label lacks the conditions. Only a container with a health check is awaited.
    return { ...container, dependsOn: keys.map((service) => ({ service, needsHealth: true })) };
  });
  return { ...project, containers };
}

/** Compose's stopped containers need their networks, so the stack's networks get other names on the engines. */
function withNetworkLabels(request: DeployRequest, { name }: ComposeProject): DeployRequest {
  const networks = request.networks.map((spec) => ({ ...spec, Labels: { ...spec.Labels, [takeoverLabel]: name } }));
  return { ...request, networks };
}
