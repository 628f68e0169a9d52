import { accessLogTailMax } from "../api/route-responses.ts";
import type { AccessLogEntry, ProxyUpdateStatus, RouteStatistics } from "../http/node-status.ts";
import { SkeinError } from "../shared/error.ts";
import { sanitizeText } from "./node-message.ts";
import { decimal, type Field, flag, list, objectSchema, type Parsed, readDocument, text } from "./schema.ts";

/* Parses a node's replies about its HTTP proxy. Each function throws BAD_REQUEST on invalid input. */

export type ParsedProxyStatus = Parsed<typeof status>;

export function parseProxyStatus(json: unknown): ParsedProxyStatus {
  return readDocument(status, json);
}

export function parseProxyUpdateStatus(json: unknown): ProxyUpdateStatus {
  return readDocument(proxyUpdateStatusSchema, json);
}

export function parseAccessLog(json: unknown): readonly AccessLogEntry[] {
  return readDocument(list(entry, accessLogTailMax), json ?? []);
}

function numberBetween(min: number, max: number): Field<number> {
  const read = (value: unknown, path: string): number => {
    const number = decimal.read(value, path) ?? 0;
    if (number >= min && number <= max) return number;
    throw new SkeinError("BAD_REQUEST", { reason: `invalid JSON: ${path} must be a number from ${min} to ${max}` });
  };
  return { ...decimal, read };
}

const amount = numberBetween(0, Number.MAX_SAFE_INTEGER);
const printableText: Field<string> = { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") };

const statistics = objectSchema<RouteStatistics>(
  { requests: amount, responses4xx: amount, responses5xx: amount, latencyMs: amount },
  { defaults: { requests: 0, responses4xx: 0, responses5xx: 0, latencyMs: 0 } },
);

const statisticsByRoute: Field<ReadonlyMap<string, RouteStatistics>> = {
  expected: "an object",
  expectedPlural: "objects",
  read(value, path) {
    if (typeof value !== "object" || value === null || Array.isArray(value))
      throw new SkeinError("BAD_REQUEST", { reason: `invalid JSON: ${path} must be an object` });
    return new Map(Object.entries(value).map(([id, item]) => [id, readDocument(statistics, item)]));
  },
};

const status = objectSchema(
  {
    acmeThumbprint: text,
    /** Statistics by route ID. */
    routes: statisticsByRoute,
  },
  { defaults: { routes: new Map() } },
);

export const proxyUpdateStatusSchema = objectSchema(
  {
    /** Whether the node has tried to apply the requested versions. */
    isFinished: flag,
    /** Set if the latest attempt has failed. */
    error: printableText,
  },
  { defaults: { isFinished: false } },
);

const entry = objectSchema<AccessLogEntry>(
  {
    routeId: text,
    time: numberBetween(0, Date.UTC(9_999, 0)),
    client: printableText,
    // HAProxy logs -1 for a phase that the request did not reach.
    status: numberBetween(-1, 999),
    bytes: amount,
    durationMs: numberBetween(-1, Number.MAX_SAFE_INTEGER),
    taskAddress: printableText,
    method: printableText,
    url: printableText,
    cause: { ...text, read: (value, path) => sanitizeText(text.read(value, path) ?? "") || undefined },
  },
  {
    defaults: {
      routeId: "",
      time: 0,
      client: "",
      status: -1,
      bytes: 0,
      durationMs: 0,
      taskAddress: undefined,
      method: "",
      url: "",
    },
  },
);
