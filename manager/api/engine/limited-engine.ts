import type { SkeinError } from "../../../base/error.ts";
import { MissingRight } from "../../rights/route-right.ts";
import { type Answer, bytesOf, type Call, json } from "../call.ts";
import { parseFilters } from "../filters.ts";
import { splitUrl, splitVersion } from "../http/api-version.ts";
import { listOf } from "../json.ts";
import { wholeLines } from "../merge.ts";
import type { Engine } from "./engine.ts";
import { parseExact } from "./exact-json.ts";
import { plainUrl } from "./target.ts";
import {
  hasEvent,
  type Show,
  showContainer,
  showContainers,
  showHistory,
  showImage,
  showImages,
  showInfo,
  showNetwork,
  showNetworks,
  showUsage,
  showVolume,
  showVolumes,
  withoutLogOptions,
  withoutValues,
} from "./visible-document.ts";
import type { VisibleObjects } from "./visible-objects.ts";

/**
 * Wraps an engine for a non-admin caller. Hides other stacks' objects, and redacts sensitive values for read-only
 * users. Requests that are not in `routes` are denied, even if Skein makes them on the caller's behalf.
 */
export function limitedEngine(engine: Engine, objects: VisibleObjects): Engine {
  const relay = async (call: Sent, asked = call.url): Promise<Answer> => {
    const url = plainUrl(asked);
    const { path } = splitVersion(splitUrl(url).path);
    const found = routes.find(({ pattern }) => pattern.test(`${call.method} ${path}`));
    const isElsewhere = /\/\.{1,2}(?:\/|$)/.test(decodeURIComponent(path)); // Detects path traversal such as "/images/../containers/web/json".
    if (found === undefined || isElsewhere) throw refusal(objects, call.method, path);
    const ask = async (other: string): Promise<unknown> => (await engine.get(other, call.signal)).value;
    const whole = { ...call, headers: withoutEncoding(call.headers) };
    if (path === "/events") return visibleEvents(await engine.relay(whole, url), objects);
    if (path === "/containers/json" && objects.isPartial) return await listContainers(engine, whole, { url, objects });
    if (/^\/images\/.*\/history$/.test(path) && objects.isPartial) {
      const image = await ask(path.replace(/history$/, "json"));
      if (showImage(image, objects, ask) === undefined) return missing(path);
    }
    const answer = await engine.relay(whole, url);
    if (found.show === undefined || answer.status !== 200) return answer;
    const value = parsed(await bytesOf(answer), objects);
    return shown(answer, path, objects.isPartial ? await found.show(value, objects, ask) : value);
  };
  return {
    // Raw connections are used only for requests that `restrictTarget` has authorized.
    ...engine,
    relay,
    async get(path, signal) {
      const answer = await relay({ method: "GET", url: path, headers: {}, body: new Uint8Array(), signal });
      const text = (await bytesOf(answer)).toString("utf8");
      const isJson = answer.headers["content-type"]?.includes("json") === true;
      return { status: answer.status, value: isJson ? JSON.parse(text) : text, headers: answer.headers };
    },
  };
}

type Sent = Pick<Call, "method" | "url" | "headers" | "body" | "signal">;

interface Route {
  readonly pattern: RegExp;
  /** Filters a response that may contain data that the caller must not see. */
  readonly show?: Show;
}

const asItIs: Show = (document) => document;

const routes: readonly Route[] = [
  { pattern: /^(?:GET|HEAD) \/_ping$/ },
  { pattern: /^GET \/version$/ },
  { pattern: /^GET \/distribution\/.+\/json$/ },
  { pattern: /^GET \/info$/, show: showInfo },
  { pattern: /^GET \/events$/ },
  { pattern: /^GET \/containers\/json$/, show: showContainers },
  { pattern: /^GET \/containers\/[^/]+\/json$/, show: showContainer },
  // `restrictTarget` has already authorized access to the container.
  { pattern: /^GET \/containers\/[^/]+\/(?:top|logs|stats|changes|export|archive)$/ },
  { pattern: /^POST \/containers\/[^/]+\/exec$/ },
  { pattern: /^GET \/exec\/[^/]+\/json$/ },
  { pattern: /^GET \/networks\/?$/, show: showNetworks },
  { pattern: /^GET \/networks\/[^/]+$/, show: showNetwork },
  { pattern: /^GET \/images\/json$/, show: showImages },
  { pattern: /^GET \/images\/.+\/json$/, show: showImage },
  { pattern: /^GET \/images\/.+\/history$/, show: showHistory },
  { pattern: /^GET \/volumes$/, show: showVolumes },
  { pattern: /^GET \/volumes\/[^/]+$/, show: showVolume },
  { pattern: /^GET \/plugins(?:\/.+\/json)?$/, show: asItIs },
  { pattern: /^GET \/system\/df$/, show: showUsage },
];

function refusal({ caller: { name, role } }: VisibleObjects, method: string, path: string): SkeinError {
  const reason = `${name} has the role ${role}: ${method} ${path} on a node's Docker Engine requires the admin role`;
  return new MissingRight(reason);
}

/** Drops Accept-Encoding, because Skein must be able to parse the response. */
function withoutEncoding({ "accept-encoding": _, ...headers }: Sent["headers"]): Sent["headers"] {
  return headers;
}

function parsed(body: Buffer, { caller }: VisibleObjects): unknown {
  return parseExact(body.toString("utf8"), caller.role === "view" ? withoutValues : withoutLogOptions);
}

function shown(answer: Answer, path: string, value: unknown): Answer {
  if (value === undefined) return missing(path);
  const { "content-length": _, ...headers } = answer.headers;
  return { ...answer, headers, body: json(200, value).body };
}

/** Responds as if the object did not exist. */
function missing(path: string): Answer {
  const [, noun = "", key = ""] = /^\/(\w+)s\/(.+?)(?:\/(?:json|history))?$/.exec(path) ?? [];
  return json(404, { message: `No such ${noun}: ${decodeURIComponent(key)}` });
}

/**
 * Applies `limit` here, because the engine would count other stacks' containers toward it, and would reveal them
 * through `before` and `since`.
 */
async function listContainers(
  engine: Engine,
  call: Sent,
  { url, objects }: { readonly url: string; readonly objects: VisibleObjects },
): Promise<Answer> {
  const { path, query } = splitUrl(url);
  const asked = new URLSearchParams(query);
  const limit = Number(asked.get("limit") ?? 0);
  if (limit > 0) asked.set("all", "1"); // As in the engine, a limit implies `all`.
  for (const name of ["limit", "before", "since"]) asked.delete(name);
  const { before, since, ...filters } = Object.fromEntries(parseFilters(asked.get("filters") ?? ""));
  if (before !== undefined || since !== undefined) {
    const reason = 'the "before" and "since" filters require access to all stacks';
    throw new MissingRight(reason);
  }
  if (asked.has("filters")) asked.set("filters", JSON.stringify(filters));
  const answer = await engine.relay(call, `${path}?${asked}`);
  if (answer.status !== 200) return answer;
  const ask = (): Promise<undefined> => Promise.resolve(undefined);
  const list = listOf(await showContainers(parsed(await bytesOf(answer), objects), objects, ask));
  return shown(answer, path, limit > 0 ? list.slice(0, limit) : list);
}

function visibleEvents(answer: Answer, objects: VisibleObjects): Answer {
  if (!objects.isPartial || answer.body instanceof Uint8Array || answer.status !== 200) return answer;
  return { ...answer, body: visibleLines(answer.body, objects) };
}

async function* visibleLines(body: AsyncIterable<Uint8Array>, objects: VisibleObjects): AsyncGenerator<Uint8Array> {
  for await (const lines of wholeLines(body)) {
    const texts = Buffer.from(lines).toString("utf8").split("\n");
    const visible = texts.filter((text) => text.trim() !== "" && hasEvent(JSON.parse(text), objects));
    if (visible.length > 0) yield Buffer.from(`${visible.join("\n")}\n`);
  }
}
