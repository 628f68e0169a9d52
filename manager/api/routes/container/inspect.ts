import { asArray, asObject, asString, getField } from "../../../../base/json.ts";
import { isEngineImageName, specImageLabel } from "../../../../model/image/engine-name.ts";
import { type ApiResponse, type BufferedResponse, bufferResponse, type Call } from "../../call.ts";
import { parseJsonLossless } from "../../engine/exact-json.ts";
import { withoutSecretEnv } from "../../engine/secret-env.ts";
import { parseBooleanFilter, parseFilters } from "../../filters.ts";
import type { LocalContext, LocalRoute } from "../../local-route.ts";
import { getSwarmId, listSwarmNetworksOnEngine } from "../../network/lookup.ts";
import { withRequestedEndpoints } from "../../standalone/endpoint-view.ts";
import { parsePortFilter } from "../../standalone/port-filter.ts";
import { withInspectedPorts, withListedPorts } from "../../standalone/port-view.ts";
import { withRequestedConfig } from "../../standalone/requested-config.ts";

/** Routes that return the engine's view of containers, with engine network IDs replaced by swarm network IDs. */
export function containerViewRoutes(): readonly LocalRoute[] {
  return [
    { method: "GET", path: "/containers/json", role: "view", handle: listContainers },
    { method: "GET", path: "/containers/:id/json", role: "view", handle: getContainer },
  ];
}

async function listContainers({ engine, node }: LocalContext, call: Call): Promise<ApiResponse> {
  const networks = await listSwarmNetworksOnEngine(engine, call.signal);
  const filters = parseFilters(call.query.get("filters") ?? "");
  const isTask = parseBooleanFilter(filters, "is-task");
  const hostPorts = node.hostPorts();
  // Docker Engine has no record of the ports that Skein publishes, so port filters are applied here.
  const portFilter = hostPorts.size === 0 ? undefined : parsePortFilter(filters);
  const url = buildEngineUrl(call, networks, { isTask, filtersPorts: portFilter !== undefined });
  const response = await bufferResponse(engine.relay(call, url));
  const hasStoredImages = response.body.includes(`"${specImageLabel}"`);
  if (hostPorts.size === 0 && isTask !== false && !hasStoredImages) return withSwarmIds(response, networks);
  const limit = Number(call.query.get("limit") ?? 0);
  const filterList = (list: unknown): unknown =>
    asArray(list)
      .map((container) => withListedPorts(withListedImage(asObject(container)), hostPorts))
      // Apply the `is-task` filter here. The engine cannot apply it, because the engine's own swarm mode is inactive.
      .filter((container) => isTask !== false || !(taskLabel in asObject(container["Labels"])))
      .filter((container) => portFilter?.(container) ?? true)
      .slice(0, limit > 0 ? limit : undefined);
  return withSwarmIds(transformBody(response, filterList), networks);
}

function transformBody(response: BufferedResponse, change: (value: unknown) => unknown): BufferedResponse {
  if (response.status !== 200) return response;
  return { ...response, body: Buffer.from(JSON.stringify(change(parseJsonLossless(response.body.toString("utf8"))))) };
}

/** The label on every container of a task, as in Docker Swarm. */
const taskLabel = "com.docker.swarm.task.id";

async function getContainer({ engines, node }: LocalContext, call: Call): Promise<ApiResponse> {
  const { engine, url } = await engines.resolveTarget(call.url, call.caller, call.signal);
  const response = await bufferResponse(engine.relay(call, url));
  const toRequestedView = (container: unknown): unknown =>
    withRequestedEndpoints(
      withRequestedConfig(
        withInspectedPorts(withInspectedImage(asObject(withoutSecretEnv(container))), node.hostPorts()),
      ),
    );
  const hasSkeinFields = response.body.includes('"skein.');
  return withSwarmIds(
    hasSkeinFields ? transformBody(response, toRequestedView) : response,
    await listSwarmNetworksOnEngine(engine, call.signal),
  );
}

/** Replaces network IDs directly in the response text. Parsing the JSON instead would corrupt integers above 2^53. */
function withSwarmIds(response: BufferedResponse, networks: readonly unknown[]): ApiResponse {
  const ids = new Map(networks.map((network) => [asString(getField(network, "Id")), getSwarmId(network)]));
  const text = response.body.toString("utf8");
  const rewrittenText = text.replace(/(?<="NetworkID":")\w+(?=")/g, (id) => ids.get(id) ?? id);
  const { "content-length": _, ...headers } = response.headers;
  return { ...response, headers, body: Buffer.from(rewrittenText) };
}

/**
 * Translates filters for the engine: `network=ID` (or an ID prefix) becomes the engine's network ID, and `is-task=true`
 * becomes a label filter.
 */
function buildEngineUrl(
  { url, query, minor }: Call,
  networks: readonly unknown[],
  { isTask, filtersPorts }: { readonly isTask: boolean | undefined; readonly filtersPorts: boolean },
): string {
  const omittedFilters = ["is-task", ...(filtersPorts ? ["publish", "expose"] : [])];
  const filters = Object.fromEntries(
    [...parseFilters(query.get("filters") ?? "")].filter(([key]) => !omittedFilters.includes(key)),
  );
  const networkFilter = filters["network"];
  if (networkFilter === undefined && isTask === undefined && !filtersPorts) return url;
  const matchingNetworks = networks.filter((network) =>
    networkFilter?.some((key) => key !== "" && getSwarmId(network).startsWith(key)),
  );
  const translatedFilters = {
    ...filters,
    ...(networkFilter && {
      network: [...networkFilter, ...matchingNetworks.map((network) => asString(getField(network, "Id")))],
    }),
    ...(isTask === true && { label: [...(filters["label"] ?? []), taskLabel] }),
  };
  const params = new URLSearchParams(query);
  params.set("filters", JSON.stringify(translatedFilters));
  // Apply the limit later, because containers that Skein filters out must not count toward the limit.
  if ((isTask === false || filtersPorts) && Number(params.get("limit") ?? 0) > 0) {
    params.delete("limit");
    params.set("all", "1"); // As in the engine, a limit implies `all`.
  }
  return `/v1.${minor}/containers/json?${params}`;
}

type Document = Readonly<Record<string, unknown>>;

/**
 * Rewrites the image name in an entry of the container list. An image from the cluster's image store has an internal
 * name on the engine. That name is replaced with the image name from the service spec.
 */
function withListedImage(container: Document): Document {
  const Image = asString(getField(container["Labels"], specImageLabel));
  return Image !== "" && isEngineImageName(asString(container["Image"])) ? { ...container, Image } : container;
}

/** Like `withListedImage`, for a container's inspect response. */
function withInspectedImage(container: Document): Document {
  const config = asObject(container["Config"]);
  const Config = withListedImage(config);
  return Config === config ? container : { ...container, Config };
}
