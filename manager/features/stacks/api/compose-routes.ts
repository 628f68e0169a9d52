import { withTimeout } from "../../../../base/io/with-timeout.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { NodeQuery } from "../../../../model/node/query.ts";
import { cleanUpQuery, composeProjectsQuery, composeVolumesQuery } from "../../../../model/parse/node-queries.ts";
import { listActiveSpecs } from "../../../../model/release/hold.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { precondition, SkeinError } from "../../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../../model/shared/id.ts";
import type { ComposeProjectSummary, StackComposeStatus, StackDeployRequest } from "../../../../model/stack/api.ts";
import { type ComposeProject, isAdopting, isProjectRunning } from "../../../../model/stack/compose-takeover.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, empty, json } from "../../../api/call.ts";
import { getIdParameter } from "../../../api/command-route.ts";
import { listStackServices } from "../../../api/routes/extension-labels.ts";
import { permissionError } from "../../../authz/rbac/errors.ts";
import { coversStack } from "../../../authz/rbac/images.ts";
import type { DeployRequest } from "../control/request.ts";
import { describeUnusedVolume } from "../takeover/losses.ts";

/* The requests about Docker Compose that need the nodes. */

export const composeHandlers = { getStatus, cleanUp };

const queryTimeoutMs = 5_000;

/** A takeover stops containers that belong to no stack, and mounts their host paths. */
function mayTakeOver({ role, privileged }: Caller): boolean {
  return role === "admin" || privileged === true;
}

async function getStatus(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const [view, stack] = [manager.view(), getIdParameter(call)];
  const takeover = view.stack(stack)?.takeover;
  const isNew = !(takeover && isAdopting(takeover)) && listStackServices(view, stack).length === 0;
  const searches = isNew && call.query.get("search") === "true" && mayTakeOver(call.caller);
  const { replies = [], silentNodeIds = [] } = searches
    ? await queryNodes(manager, composeProjectsQuery, null, call.signal)
    : {};
  // A node that is down must not block the deploys of the whole cluster.
  const unsearched = silentNodeIds.filter((id) => manager.view().node(id)?.status.state === "ready");
  const isTaken = (nodeId: NodeId, { name }: ComposeProject): boolean =>
    [...view.stacks()].some(
      ({ takeover: other }) => other?.nodeId === nodeId && other.project.name === name && isAdopting(other),
    );
  return json(200, {
    Projects: replies.flatMap(({ nodeId, reply }) =>
      reply.filter((project) => !isTaken(nodeId, project)).map((project) => summarize(view, nodeId, project)),
    ),
    ...(unsearched.length > 0 && { UnsearchedNodes: unsearched.map((id) => getNodeName(view, id)) }),
    ...(takeover && {
      Takeover: {
        ...summarize(view, takeover.nodeId, takeover.project),
        Phase: takeover.phase,
        ...(takeover.error !== undefined && { Error: takeover.error }),
      },
    }),
  } satisfies StackComposeStatus);
}

function summarize(view: View, NodeID: NodeId, project: ComposeProject): ComposeProjectSummary {
  return {
    Name: project.name,
    NodeID,
    Hostname: getNodeName(view, NodeID),
    Directory: project.directory,
    IsRunning: isProjectRunning(project),
    Containers: project.containers.map(({ service, image, digest, mounts }) => ({
      Service: service,
      Image: image,
      ...(digest !== undefined && { Digest: digest }),
      Mounts: mounts.map(({ source, target, isWritable }) => ({ Source: source, Target: target, RW: isWritable })),
    })),
  };
}

/** Compose would reuse a network of the removed stack, if the engine still had it. */
async function cleanUp(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const stack = getIdParameter(call);
  if (!coversStack(call.caller, stack)) throw permissionError(call.caller, `permission to deploy stack ${stack}`);
  await queryNodes(manager, cleanUpQuery, null, call.signal);
  return empty(204);
}

/** Returns the fields of the deploy command that concern Compose. */
export async function readComposeFields(
  manager: ManagerBackend,
  call: Call,
  { Takeover, Preview }: Pick<StackDeployRequest, "Takeover" | "Preview">,
  specs: readonly ServiceSpec[],
): Promise<Pick<DeployRequest, "takeover" | "composeLosses">> {
  const [view, stack, { caller }] = [manager.view(), getIdParameter(call), call];
  const takeover = Takeover && (await readProject(manager, call, Takeover));
  // Only a user who may mount another project's volume learns about it.
  const seesVolumes = caller.stacks === undefined || mayTakeOver(caller);
  const isPreview = Preview !== undefined || view.stack(stack)?.preview !== undefined;
  const current = new Set(listStackServices(view, stack).flatMap(listActiveSpecs).flatMap(listVolumes));
  const keys = [...new Set(specs.flatMap(listVolumes))]
    .filter((name) => name.startsWith(`${stack}_`) && !current.has(name) && [...view.volumesNamed(name)].length === 0)
    .map((name) => name.slice(stack.length + 1));
  if (keys.length === 0 || !seesVolumes || isPreview) return { ...(takeover && { takeover }) };
  const { replies } = await queryNodes(manager, composeVolumesQuery, keys, call.signal);
  const live = [...view.services()].filter(({ removedAt }) => removedAt === undefined);
  const used = new Set([...specs, ...live.flatMap(listActiveSpecs)].flatMap(listVolumes));
  const composeLosses = replies.flatMap(({ nodeId, reply }) =>
    reply
      .filter(({ name, key }) => keys.includes(key) && !used.has(name))
      .map((volume) => describeUnusedVolume(stack, volume, getNodeName(view, nodeId))),
  );
  return { ...(takeover && { takeover }), composeLosses };
}

function listVolumes({ TaskTemplate }: ServiceSpec): readonly string[] {
  return (TaskTemplate.ContainerSpec.Mounts ?? []).flatMap(({ Type, Source }) => (Type === "volume" && Source) || []);
}

async function readProject(
  manager: ManagerBackend,
  { caller, signal }: Call,
  { Project, NodeID, IsInferred = false }: NonNullable<StackDeployRequest["Takeover"]>,
): Promise<NonNullable<DeployRequest["takeover"]>> {
  if (!mayTakeOver(caller))
    throw permissionError(caller, "permission to take over a Compose project (`skein access grant --privileged`)");
  const nodeId = asId<"node">(NodeID);
  if (manager.view().node(nodeId) === undefined) throw new SkeinError("NOT_FOUND", { kind: "node", name: NodeID });
  const [client, hostname] = [manager.queryClientOf(nodeId), getNodeName(manager.view(), nodeId)];
  // The client repeats the request, because a node reconnects after a leader change.
  if (client === undefined) throw new SkeinError("UNAVAILABLE", { reason: `node ${hostname} is not connected` });
  if (composeProjectsQuery.isUnsupportedBy(client))
    throw precondition(`node ${hostname} cannot take over a Compose project: upgrade it with "skein machine upgrade"`);
  const project = (await composeProjectsQuery.send(client, null, signal)).find(({ name }) => name === Project);
  if (project === undefined) throw new SkeinError("NOT_FOUND", { kind: "Compose project", name: Project });
  return { project, nodeId, isInferred: IsInferred };
}

interface NodeReplies<Result> {
  readonly replies: readonly { readonly nodeId: NodeId; readonly reply: Result }[];
  /** The connected nodes that have failed, or have not replied in time. */
  readonly silentNodeIds: readonly NodeId[];
}

async function queryNodes<Request, Result>(
  manager: ManagerBackend,
  query: NodeQuery<Request, Result>,
  request: Request,
  signal: AbortSignal,
): Promise<NodeReplies<Result>> {
  const nodeIds = [...manager.view().nodes()]
    .map(({ id }) => id)
    .filter((id) => query.isSupportedBy(manager.queryClientOf(id)));
  const results = await Promise.allSettled(
    nodeIds.map(async (nodeId) => {
      const client = manager.queryClientOf(nodeId);
      const reply = await withTimeout(queryTimeoutMs, signal, (within) => query.send(client, request, within));
      return { nodeId, reply };
    }),
  );
  return {
    replies: results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : [])),
    silentNodeIds: nodeIds.filter((_, index) => results[index]?.status === "rejected"),
  };
}
