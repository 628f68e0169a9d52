import { asArray, asString } from "../../../../../base/json.ts";
import type { Problem } from "../diagnosis.ts";
import { asObject, type JsonObject, sanitize } from "./http.ts";

/* The objects of RFC 8555, section 7.1, reduced to the fields that Skein uses. A missing string is empty. */

export interface Order {
  readonly url: string;
  readonly status: string;
  readonly hosts: readonly string[];
  readonly authorizations: readonly string[];
  readonly finalize: string;
  readonly certificate: string;
  readonly problem: Problem | undefined;
  readonly retryAfterMs: number | undefined;
}

export interface Authorization {
  readonly status: string;
  readonly challenges: readonly Challenge[];
  readonly retryAfterMs: number | undefined;
}

export interface Challenge {
  readonly type: string;
  readonly url: string;
  readonly status: string;
  readonly token: string;
  readonly problem: Problem | undefined;
}

export function parseOrder(url: string, body: JsonObject, retryAfterMs: number | undefined): Order {
  return {
    url,
    status: asString(body["status"]),
    hosts: asArray(body["identifiers"]).map((identifier) => asString(asObject(identifier)["value"])),
    authorizations: asArray(body["authorizations"]).map(asString),
    finalize: asString(body["finalize"]),
    certificate: asString(body["certificate"]),
    problem: parseProblem(body["error"]),
    retryAfterMs,
  };
}

export function parseAuthorization(body: JsonObject, retryAfterMs: number | undefined): Authorization {
  const challenges = asArray(body["challenges"]).map((challenge) => parseChallenge(asObject(challenge)));
  return { status: asString(body["status"]), challenges, retryAfterMs };
}

function parseChallenge(body: JsonObject): Challenge {
  const problem = parseProblem(body["error"]);
  // Let's Encrypt adds this field, which is not part of the RFC.
  const address = asString(asObject(asArray(body["validationRecord"]).at(-1))["addressUsed"]);
  return {
    type: asString(body["type"]),
    url: asString(body["url"]),
    status: asString(body["status"]),
    token: asString(body["token"]),
    problem: problem && { ...problem, address },
  };
}

export function parseProblem(value: unknown): Problem | undefined {
  const { type, detail, subproblems } = asObject(value);
  if (typeof type !== "string") return undefined;
  const name = type.replace("urn:ietf:params:acme:error:", "");
  const subproblem = name === "compound" ? parseProblem(asArray(subproblems)[0]) : undefined;
  return subproblem ?? { type: sanitize(name), detail: sanitize(asString(detail)) };
}
