import { asArray } from "../../../base/json.ts";
import type { SkeinError } from "../../../model/shared/error.ts";
import { PermissionDeniedError } from "../../authz/rbac/routes.ts";
import { type ApiResponse, type Call, json, readBody } from "../call.ts";
import { parseFilters } from "../filters.ts";
import { splitUrl, splitVersion } from "../http/api-version.ts";
import { chunkByLines } from "../http/streams.ts";
import type { Engine } from "./engine.ts";
import { parseJsonLossless } from "./exact-json.ts";
import {
  filterContainer,
  filterContainers,
  filterDiskUsage,
  filterHistory,
  filterImage,
  filterImages,
  filterInfo,
  filterNetwork,
  filterNetworks,
  filterVolume,
  filterVolumes,
  isEventVisible,
  type ResponseFilter,
  redactEventLine,
  redactLogOptions,
  redactValues,
} from "./response-filters.ts";
import { normalizeUrl } from "./target.ts";
import type { VisibleObjects } from "./visible-objects.ts";

/**
 * Wraps an engine for a non-admin caller. The wrapper hides other stacks' objects, and redacts sensitive values for
 * read-only users. It denies any request that is not listed in `routes`, including requests that Skein makes on the
 * caller's behalf.
 */
export function restrictEngine(engine: Engine, objects: VisibleObjects): Engine {
  const relay = async (call: EngineRequest, requested = call.url): Promise<ApiResponse> => {
    const url = normalizeUrl(requested);
    const { path } = splitVersion(splitUrl(url).path);
    const matchedRoute = routes.find(({ pattern }) => pattern.test(`${call.method} ${path}`));
    const hasPathTraversal = /\/\.{1,2}(?:\/|$)/.test(decodeURIComponent(path)); // Detects path traversal such as "/images/../containers/web/json".
    if (matchedRoute === undefined || hasPathTraversal) throw createDeniedError(objects, call.method, path);
    const fetchDocument = async (other: string): Promise<unknown> => (await engine.get(other, call.signal)).value;
    const uncompressedCall = { ...call, headers: omitAcceptEncoding(call.headers) };
    if (path === "/events") return filterEvents(await engine.relay(uncompressedCall, url), objects);
    if (path === "/containers/json" && objects.hasHiddenObjects)
      return await listContainers(engine, uncompressedCall, { url, objects });
    if (/^\/images\/.*\/history$/.test(path) && objects.hasHiddenObjects) {
      const image = await fetchDocument(path.replace(/history$/, "json"));
      if (filterImage(image, objects, fetchDocument) === undefined) return notFoundResponse(path);
    }
    const response = await engine.relay(uncompressedCall, url);
    if (matchedRoute.show === undefined || response.status !== 200) return response;
    const value = parseAndRedact(await readBody(response), objects);
    return toFilteredResponse(
      response,
      path,
      objects.hasHiddenObjects ? await matchedRoute.show(value, objects, fetchDocument) : value,
    );
  };
  return {
    // The engine's `connect` method is not restricted, because it is used only for requests that `restrictTarget` has
    // authorized.
    ...engine,
    relay,
    async get(path, signal) {
      const response = await relay({ method: "GET", url: path, headers: {}, body: new Uint8Array(), signal });
      const text = (await readBody(response)).toString("utf8");
      const isJson = response.headers["content-type"]?.includes("json") === true;
      return { status: response.status, value: isJson ? JSON.parse(text) : text, headers: response.headers };
    },
  };
}

type EngineRequest = Pick<Call, "method" | "url" | "headers" | "body" | "signal">;

interface Route {
  readonly pattern: RegExp;
  /** Filters a response that may contain data that the caller must not see. */
  readonly show?: ResponseFilter;
}

const passUnchanged: ResponseFilter = (document) => document;

const routes: readonly Route[] = [
  { pattern: /^(?:GET|HEAD) \/_ping$/ },
  { pattern: /^GET \/version$/ },
  { pattern: /^GET \/distribution\/.+\/json$/ },
  { pattern: /^GET \/info$/, show: filterInfo },
  { pattern: /^GET \/events$/ },
  { pattern: /^GET \/containers\/json$/, show: filterContainers },
  { pattern: /^GET \/containers\/[^/]+\/json$/, show: filterContainer },
  // `restrictTarget` has already authorized access to the container.
  { pattern: /^GET \/containers\/[^/]+\/top$/, show: passUnchanged },
  { pattern: /^GET \/containers\/[^/]+\/(?:logs|stats|changes|export|archive)$/ },
  { pattern: /^POST \/containers\/[^/]+\/exec$/ },
  { pattern: /^GET \/exec\/[^/]+\/json$/ },
  { pattern: /^GET \/networks\/?$/, show: filterNetworks },
  { pattern: /^GET \/networks\/[^/]+$/, show: filterNetwork },
  { pattern: /^GET \/images\/json$/, show: filterImages },
  { pattern: /^GET \/images\/.+\/json$/, show: filterImage },
  { pattern: /^GET \/images\/.+\/history$/, show: filterHistory },
  { pattern: /^GET \/volumes$/, show: filterVolumes },
  { pattern: /^GET \/volumes\/[^/]+$/, show: filterVolume },
  { pattern: /^GET \/plugins(?:\/.+\/json)?$/, show: passUnchanged },
  { pattern: /^GET \/system\/df$/, show: filterDiskUsage },
];

function createDeniedError({ caller: { name, role } }: VisibleObjects, method: string, path: string): SkeinError {
  const reason = `${name} has the role ${role}: ${method} ${path} on a node's Docker Engine requires the admin role`;
  return new PermissionDeniedError(reason);
}

/** Drops Accept-Encoding, because Skein must be able to parse the response. */
function omitAcceptEncoding({ "accept-encoding": _, ...headers }: EngineRequest["headers"]): EngineRequest["headers"] {
  return headers;
}

function parseAndRedact(body: Buffer, { caller }: VisibleObjects): unknown {
  return parseJsonLossless(body.toString("utf8"), caller.role === "view" ? redactValues : redactLogOptions);
}

function toFilteredResponse(response: ApiResponse, path: string, value: unknown): ApiResponse {
  if (value === undefined) return notFoundResponse(path);
  const { "content-length": _, ...headers } = response.headers;
  return { ...response, headers, body: json(200, value).body };
}

/** Responds as if the object did not exist. */
function notFoundResponse(path: string): ApiResponse {
  const [, noun = "", key = ""] = /^\/(\w+)s\/(.+?)(?:\/(?:json|history))?$/.exec(path) ?? [];
  return json(404, { message: `No such ${noun}: ${decodeURIComponent(key)}` });
}

/**
 * Lists containers. `limit` is applied after filtering, because Docker Engine would count other stacks' containers
 * toward the limit. `before` and `since` are never passed to the engine, because they could reveal other stacks'
 * containers.
 */
async function listContainers(
  engine: Engine,
  call: EngineRequest,
  { url, objects }: { readonly url: string; readonly objects: VisibleObjects },
): Promise<ApiResponse> {
  const { path, query } = splitUrl(url);
  const requested = new URLSearchParams(query);
  const limit = Number(requested.get("limit") ?? 0);
  if (limit > 0) requested.set("all", "1"); // As in the engine, a limit implies `all`.
  for (const name of ["limit", "before", "since"]) requested.delete(name);
  const { before, since, ...filters } = Object.fromEntries(parseFilters(requested.get("filters") ?? ""));
  if (before !== undefined || since !== undefined) {
    const reason = 'the "before" and "since" filters require access to all stacks';
    throw new PermissionDeniedError(reason);
  }
  if (requested.has("filters")) requested.set("filters", JSON.stringify(filters));
  const response = await engine.relay(call, `${path}?${requested}`);
  if (response.status !== 200) return response;
  const fetchDocument = (): Promise<undefined> => Promise.resolve(undefined);
  const list = asArray(
    await filterContainers(parseAndRedact(await readBody(response), objects), objects, fetchDocument),
  );
  return toFilteredResponse(response, path, limit > 0 ? list.slice(0, limit) : list);
}

function filterEvents(response: ApiResponse, objects: VisibleObjects): ApiResponse {
  const isFiltered = objects.hasHiddenObjects || objects.caller.role === "view";
  if (!isFiltered || response.body instanceof Uint8Array || response.status !== 200) return response;
  const { "content-length": _, ...headers } = response.headers;
  return { ...response, headers, body: filterEventLines(response.body, objects) };
}

async function* filterEventLines(body: AsyncIterable<Uint8Array>, objects: VisibleObjects): AsyncGenerator<Uint8Array> {
  for await (const lines of chunkByLines(body)) {
    const texts = Buffer.from(lines).toString("utf8").split("\n");
    const visibleLines = texts
      .filter((text) => text.trim() !== "" && (!objects.hasHiddenObjects || isEventVisible(JSON.parse(text), objects)))
      .map((text) => (objects.caller.role === "view" ? redactEventLine(text) : text));
    if (visibleLines.length > 0) yield Buffer.from(`${visibleLines.join("\n")}\n`);
  }
}
