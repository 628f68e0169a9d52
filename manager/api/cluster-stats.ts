import { PassThrough } from "node:stream";
import type { Clock } from "../../base/clock.ts";
import type { Caller } from "../../model/cluster/access.ts";
import { formatTaskName } from "../../model/service/service.ts";
import type { Task } from "../../model/task/task.ts";
import { isVisible } from "../rights/visible-view.ts";
import { type Answer, type Call, type Here, json, type LocalRoute, whole } from "./call.ts";
import { listOf } from "./json.ts";
import { mergeInto } from "./merge.ts";

/**
 * The longest time that `docker stats` may take between subscribing to events and listing containers. In practice it
 * does so immediately.
 */
const listMs = 2_000;
/**
 * Limits the remote containers, because the CLI holds a connection for each, and all connections pass through the
 * leader.
 */
const othersMax = 200;

/** An event stream that may belong to `docker stats`. */
interface Watch {
  readonly at: number;
  readonly call: Call;
  readonly events: PassThrough;
}

/**
 * Lets `docker stats` on a manager include other nodes' tasks. It requests the same list as `docker ps`, which must
 * stay local because scripts remove the containers it lists. The two commands differ in how they use connections. Every
 * docker command pings first and sends its next request on the same connection. For `stats`, that request is the
 * endless event stream, so only its list request arrives first on a new connection.
 */
export function withClusterStats(routes: readonly LocalRoute[], clock: Clock): LocalRoute[] {
  const watches = new Set<Watch>();
  const watch = async (route: LocalRoute, here: Here, call: Call): Promise<Answer> => {
    const answer = await route.handle(here, call);
    if (!mayBeStats(call) || answer.status !== 200 || answer.body instanceof Uint8Array || call.signal.aborted)
      return answer;
    const watched = { at: clock.monotonic(), call, events: new PassThrough() };
    watches.add(watched);
    call.signal.addEventListener("abort", () => watches.delete(watched), { once: true });
    return { ...answer, body: mergeInto(answer.body, watched.events) };
  };
  const list = async (route: LocalRoute, here: Here, call: Call): Promise<Answer> => {
    const watched = [...watches].findLast((one) => clock.monotonic() - one.at <= listMs && isListFor(one.call, call));
    if (watched === undefined) return await route.handle(here, call);
    watches.delete(watched);
    const own = await whole(route.handle(here, call));
    const others = [...(here.node.appliedRows()?.tasks() ?? [])].filter((task) =>
      runsElsewhere(task, here, call.caller),
    );
    if (own.status !== 200 || others.length > othersMax) return own;
    follow(here, watched, others);
    return json(200, [...listOf(JSON.parse(own.body.toString())), ...others.map(containerOf)]);
  };
  return routes.map((route) => {
    const wrap = { "/events": watch, "/containers/json": list }[route.path];
    return wrap === undefined ? route : { ...route, handle: (here, call) => wrap(route, here, call) };
  });
}

function mayBeStats({ headers, query, opensConnection }: Call): boolean {
  const isDocker = headers["user-agent"]?.startsWith("Docker-Client/") === true;
  return (
    isDocker && opensConnection === false && query.size === 1 && query.get("filters") === '{"type":{"container":true}}'
  );
}

function isListFor(events: Call, { opensConnection, query, headers, caller }: Call): boolean {
  if (opensConnection !== true || query.has("filters")) return false;
  return headers["user-agent"] === events.headers["user-agent"] && caller.name === events.caller.name;
}

function runsElsewhere(task: Task, { node }: Here, caller: Caller): boolean {
  const { status, away, nodeId } = task;
  if (task.spec.Runtime === "attachment") return false;
  if (status.state !== "running" || status.containerId === undefined || away !== undefined) return false;
  return nodeId !== node.state().nodeId && (caller.role === "admin" || isVisible(caller, "task", task));
}

function containerOf({ serviceName, slot, nodeId, id, status, spec }: Task): object {
  const Names = [`/${formatTaskName(serviceName, slot, nodeId, id)}`];
  return { Id: status.containerId, Names, Image: spec.ContainerSpec.Image, State: "running" };
}

/** Sends start and die events for other nodes' containers to `docker stats`. */
function follow(here: Here, { call, events }: Watch, listed: readonly Task[]): void {
  if (call.signal.aborted) return;
  const shown = new Map<string, string | undefined>(listed.map(({ id, status }) => [id, status.containerId]));
  const tell = (Action: "start" | "die", id: string | undefined): void => {
    events.write(`${JSON.stringify({ Type: "container", Action, id, Actor: { ID: id } })}\n`);
  };
  const stop = here.node.onCommit((changes) => {
    for (const { change } of changes) {
      if (change.table !== "task") continue;
      const { id, row } = change;
      if (row === undefined || !runsElsewhere(row, here, call.caller)) {
        if (shown.has(id)) tell("die", shown.get(id));
        shown.delete(id);
      } else if (!shown.has(id) && shown.size < othersMax && !events.writableNeedDrain) {
        shown.set(id, row.status.containerId);
        tell("start", row.status.containerId);
      }
    }
  });
  call.signal.addEventListener("abort", stop, { once: true });
}
