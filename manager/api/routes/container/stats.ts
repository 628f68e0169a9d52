import { PassThrough } from "node:stream";
import type { Clock } from "../../../../base/clock.ts";
import { asArray } from "../../../../base/json.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import { formatTaskName } from "../../../../model/service/service.ts";
import type { Task } from "../../../../model/task/task.ts";
import { isVisible } from "../../../authz/rbac/visible-view.ts";
import { type ApiResponse, bufferResponse, type Call, json } from "../../call.ts";
import { mergeStreams } from "../../http/streams.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";

/**
 * The maximum delay between the two requests of `docker stats`: the event subscription and the container list. In
 * practice the list request follows immediately.
 */
const maxListRequestDelayMs = 2_000;
/**
 * The maximum number of containers on other nodes that `docker stats` shows. The CLI opens one connection per
 * container, and all of these connections pass through the leader.
 */
const maxRemoteContainers = 200;

/** An event stream that may belong to `docker stats`. */
interface EventSubscription {
  readonly at: number;
  readonly call: Call;
  readonly events: PassThrough;
}

/**
 * Makes `docker stats` on a manager include tasks on other nodes. `docker stats` and `docker ps` send the same request
 * for the container list. The list for `docker ps` must contain only local containers, because scripts remove the
 * containers in that list.
 *
 * The two commands differ in how they use connections. Every docker command pings first, and then sends its
 * next request on the same connection. For `docker ps`, the next request is the container list. For `docker stats`, it
 * is the endless event stream, so `docker stats` must open a new connection for the container list.
 */
export function withClusterStats(routes: readonly LocalRoute[], clock: Clock): LocalRoute[] {
  const subscriptions = new Set<EventSubscription>();
  const watch = async (route: LocalRoute, context: LocalContext, call: Call): Promise<ApiResponse> => {
    const response = await route.handle(context, call);
    if (
      !mayBeDockerStats(call) ||
      response.status !== 200 ||
      response.body instanceof Uint8Array ||
      call.signal.aborted
    )
      return response;
    const subscription = { at: clock.monotonic(), call, events: new PassThrough() };
    subscriptions.add(subscription);
    call.signal.addEventListener("abort", () => subscriptions.delete(subscription), { once: true });
    return { ...response, body: mergeStreams(response.body, subscription.events) };
  };
  const list = async (route: LocalRoute, context: LocalContext, call: Call): Promise<ApiResponse> => {
    const matchingSubscription = [...subscriptions].findLast(
      (subscription) =>
        clock.monotonic() - subscription.at <= maxListRequestDelayMs && isListForSubscription(subscription.call, call),
    );
    if (matchingSubscription === undefined) return await route.handle(context, call);
    subscriptions.delete(matchingSubscription);
    const localResponse = await bufferResponse(route.handle(context, call));
    const remoteTasks = [...(context.node.appliedRows()?.tasks() ?? [])].filter((task) =>
      runsOnOtherNode(task, context, call.caller),
    );
    if (localResponse.status !== 200 || remoteTasks.length > maxRemoteContainers) return localResponse;
    streamRemoteContainerEvents(context, matchingSubscription, remoteTasks);
    return json(200, [...asArray(JSON.parse(localResponse.body.toString())), ...remoteTasks.map(toContainerSummary)]);
  };
  return routes.map((route) => {
    const wrapper = { "/events": watch, "/containers/json": list }[route.path];
    return wrapper === undefined ? route : { ...route, handle: (context, call) => wrapper(route, context, call) };
  });
}

function mayBeDockerStats({ headers, query, opensConnection }: Call): boolean {
  const isDocker = headers["user-agent"]?.startsWith("Docker-Client/") === true;
  return (
    isDocker && opensConnection === false && query.size === 1 && query.get("filters") === '{"type":{"container":true}}'
  );
}

function isListForSubscription(events: Call, { opensConnection, query, headers, caller }: Call): boolean {
  if (opensConnection !== true || query.has("filters")) return false;
  return headers["user-agent"] === events.headers["user-agent"] && caller.name === events.caller.name;
}

function runsOnOtherNode(task: Task, { node }: LocalContext, caller: Caller): boolean {
  const { status, away, nodeId } = task;
  if (task.spec.Runtime === "attachment") return false;
  if (status.state !== "running" || status.containerId === undefined || away !== undefined) return false;
  return nodeId !== node.state().nodeId && (caller.role === "admin" || isVisible(caller, "task", task));
}

function toContainerSummary({ serviceName, slot, nodeId, id, status, spec }: Task): object {
  const Names = [`/${formatTaskName(serviceName, slot, nodeId, id)}`];
  return { Id: status.containerId, Names, Image: spec.ContainerSpec.Image, State: "running" };
}

/** Sends start and die events for other nodes' containers to `docker stats`. */
function streamRemoteContainerEvents(
  context: LocalContext,
  { call, events }: EventSubscription,
  listed: readonly Task[],
): void {
  if (call.signal.aborted) return;
  const reportedContainerIds = new Map<string, string | undefined>(
    listed.map(({ id, status }) => [id, status.containerId]),
  );
  const emit = (Action: "start" | "die", id: string | undefined): void => {
    events.write(`${JSON.stringify({ Type: "container", Action, id, Actor: { ID: id } })}\n`);
  };
  const stop = context.node.onCommit((changes) => {
    for (const { change } of changes) {
      if (change.table !== "task") continue;
      const { id, row } = change;
      if (row === undefined || !runsOnOtherNode(row, context, call.caller)) {
        if (reportedContainerIds.has(id)) emit("die", reportedContainerIds.get(id));
        reportedContainerIds.delete(id);
      } else if (
        !reportedContainerIds.has(id) &&
        reportedContainerIds.size < maxRemoteContainers &&
        !events.writableNeedDrain
      ) {
        reportedContainerIds.set(id, row.status.containerId);
        emit("start", row.status.containerId);
      }
    }
  });
  call.signal.addEventListener("abort", stop, { once: true });
}
