import { type Answer, type Call, type Here, type LocalRoute, whole } from "./call.ts";
import { parseExact } from "./engine/exact-json.ts";
import { booleanFilter, parseFilters } from "./filters.ts";
import { listOf, memberOf, objectOf, textOf } from "./json.ts";
import { ownNetworks, swarmIdOf } from "./network-lookup.ts";
import { withRequestedEndpoints } from "./standalone/endpoint-view.ts";
import { parsePortFilter } from "./standalone/port-filter.ts";
import { withInspectedPorts, withListedPorts } from "./standalone/port-view.ts";

/** Routes that return the engine's view of containers, with engine network IDs replaced by swarm network IDs. */
export function containerViewRoutes(): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/containers/json", handle: listContainers },
    { method: "GET", path: "/containers/:id/json", handle: getContainer },
  ];
}

async function listContainers({ engine, node }: Here, call: Call): Promise<Answer> {
  const networks = await ownNetworks(engine, call.signal);
  const filters = parseFilters(call.query.get("filters") ?? "");
  const isTask = booleanFilter(filters, "is-task");
  const hostPorts = node.hostPorts();
  // The engine is unaware of the ports that Skein publishes.
  const hasPort = hostPorts.size === 0 ? undefined : parsePortFilter(filters);
  const url = urlFor(call, networks, { isTask, filtersPorts: hasPort !== undefined });
  const answer = await whole(engine.relay(call, url));
  if (hostPorts.size === 0 && isTask !== false) return withSwarmIds(answer, networks);
  const limit = Number(call.query.get("limit") ?? 0);
  const select = (list: unknown): unknown =>
    listOf(list)
      .map((container) => withListedPorts(objectOf(container), hostPorts))
      // The engine cannot apply is-task, because its own swarm mode is inactive.
      .filter((container) => isTask !== false || !(taskLabel in objectOf(container["Labels"])))
      .filter((container) => hasPort?.(container) ?? true)
      .slice(0, limit > 0 ? limit : undefined);
  return withSwarmIds(changed(answer, select), networks);
}

function changed(answer: WholeAnswer, change: (value: unknown) => unknown): WholeAnswer {
  if (answer.status !== 200) return answer;
  return { ...answer, body: Buffer.from(JSON.stringify(change(parseExact(answer.body.toString("utf8"))))) };
}

/** The label on every container of a task, as in Docker Swarm. */
const taskLabel = "com.docker.swarm.task.id";

async function getContainer({ engines, node }: Here, call: Call): Promise<Answer> {
  const { engine, url } = await engines.targetOf(call.url, call.caller, call.signal);
  const answer = await whole(engine.relay(call, url));
  const asRequested = (container: unknown): unknown =>
    withRequestedEndpoints(withInspectedPorts(objectOf(container), node.hostPorts()));
  const isManaged = answer.body.includes('"skein.');
  return withSwarmIds(isManaged ? changed(answer, asRequested) : answer, await ownNetworks(engine, call.signal));
}

/** Replaces network IDs in the response text, so that integers above 2^53 and all other content stay unchanged. */
function withSwarmIds(answer: WholeAnswer, networks: readonly unknown[]): Answer {
  const ids = new Map(networks.map((network) => [textOf(memberOf(network, "Id")), swarmIdOf(network)]));
  const text = answer.body.toString("utf8");
  const shown = text.replace(/(?<="NetworkID":")\w+(?=")/g, (id) => ids.get(id) ?? id);
  const { "content-length": _, ...headers } = answer.headers;
  return { ...answer, headers, body: Buffer.from(shown) };
}

/**
 * Translates filters for the engine: `network=ID` (or an ID prefix) becomes the engine's network ID, and `is-task=true`
 * becomes a label filter.
 */
function urlFor(
  { url, query, minor }: Call,
  networks: readonly unknown[],
  { isTask, filtersPorts }: { readonly isTask: boolean | undefined; readonly filtersPorts: boolean },
): string {
  const omitted = ["is-task", ...(filtersPorts ? ["publish", "expose"] : [])];
  const filters = Object.fromEntries(
    [...parseFilters(query.get("filters") ?? "")].filter(([key]) => !omitted.includes(key)),
  );
  const wanted = filters["network"];
  if (wanted === undefined && isTask === undefined && !filtersPorts) return url;
  const meant = networks.filter((network) => wanted?.some((key) => key !== "" && swarmIdOf(network).startsWith(key)));
  const translated = {
    ...filters,
    ...(wanted && { network: [...wanted, ...meant.map((one) => textOf(memberOf(one, "Id")))] }),
    ...(isTask === true && { label: [...(filters["label"] ?? []), taskLabel] }),
  };
  const asked = new URLSearchParams(query);
  asked.set("filters", JSON.stringify(translated));
  // The limit is applied later, because containers that Skein filters out must not count toward it.
  if ((isTask === false || filtersPorts) && Number(asked.get("limit") ?? 0) > 0) {
    asked.delete("limit");
    asked.set("all", "1"); // As in the engine, a limit implies `all`.
  }
  return `/v1.${minor}/containers/json?${asked}`;
}

type WholeAnswer = Answer & { readonly body: Buffer };
