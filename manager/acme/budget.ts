import type { AttemptKind, CertificateAttempt } from "../../model/http/certificate.ts";
import { defaultAcmeDirectory, stagingAcmeDirectory } from "../../model/http/ingress.ts";
import { type CertificateState, dayMs, getValidatedName, hourMs, isFromFuture } from "./state.ts";

interface RateLimit {
  readonly name: "validations" | "orders" | "name" | "domain";
  readonly kinds: readonly AttemptKind[];
  readonly max: number;
  readonly windowMs: number;
  /** Absent if the limit applies to every CA. */
  readonly directories?: readonly string[];
  /** Returns the key under which attempts for this host are counted. Hosts with the same key share the limit. */
  readonly getScope: (host: string) => string;
  readonly describe: (scope: string) => string;
}

export const historyMs = 7 * dayMs;

/**
 * The rate limits of Let's Encrypt. They are modeled as sliding windows, which are stricter than the token buckets that
 * Let's Encrypt uses. Most of these limits are not applied to other CAs, which have different limits or none. Private
 * CAs in particular often issue certificates that must be renewed daily.
 */
const limits: readonly RateLimit[] = [
  {
    name: "validations",
    kinds: ["validation"],
    max: 4, // This is one less than the CA allows, so that an administrator can still test with another ACME client.
    windowMs: hourMs,
    getScope: getValidatedName,
    describe: (name) => `validation of ${name} failed 4 times within an hour; Skein retries automatically`,
  },
  {
    name: "orders",
    kinds: ["order"],
    max: 300,
    windowMs: 3 * hourMs,
    directories: [defaultAcmeDirectory, stagingAcmeDirectory],
    getScope: () => "",
    describe: () => "Let's Encrypt allows 300 orders in 3 hours; Skein continues automatically",
  },
  {
    name: "name",
    kinds: ["issuance", "renewal"],
    max: 5,
    windowMs: historyMs,
    directories: [defaultAcmeDirectory],
    getScope: (host) => host,
    describe: (host) => `Let's Encrypt allows 5 certificates a week for ${host}; Skein retries automatically`,
  },
  {
    name: "domain",
    kinds: ["issuance"],
    max: 50,
    windowMs: historyMs,
    directories: [defaultAcmeDirectory],
    getScope: getRegisteredDomain,
    describe: (domain) =>
      `Let's Encrypt allows 50 new certificates a week for ${domain}: wait, or use a wildcard host with a DNS provider`,
  },
];

export interface ExhaustedLimit {
  readonly name: RateLimit["name"];
  readonly message: string;
  readonly until: number;
}

/**
 * Tracks how many more requests the rate limits of one ACME directory allow, based on the attempts stored with all
 * certificates.
 */
export class Budget {
  readonly #directory: string;
  readonly #limits: readonly RateLimit[];
  readonly #attemptTimes = new Map<string, number[]>();
  readonly #reservedCounts = new Map<string, number>();

  constructor(rows: Iterable<CertificateState>, directory: string, now: number) {
    this.#directory = directory;
    this.#limits = limits.filter(({ directories }) => directories?.includes(directory) ?? true);
    for (const { host, attempts = [] } of rows) {
      for (const { kind, at } of attempts.filter((attempt) => attempt.directory === directory)) {
        for (const limit of this.#limits) {
          if (!limit.kinds.includes(kind) || at + limit.windowMs <= now || isFromFuture(at, now)) continue;
          const times = this.#attemptTimes.get(getKey(limit, host)) ?? [];
          times.push(at);
          this.#attemptTimes.set(getKey(limit, host), times);
        }
      }
    }
  }

  /** Returns the exhausted rate limit that delays this certificate's order the longest, if any. */
  findExhausted(row: CertificateState): ExhaustedLimit | undefined {
    const exhaustedLimits = this.#getLimits(row).flatMap((limit) => {
      const times = this.#attemptTimes.get(getKey(limit, row.host)) ?? [];
      if (times.length < limit.max) return [];
      const until = (times.toSorted((left, right) => right - left)[limit.max - 1] ?? 0) + limit.windowMs;
      return [{ name: limit.name, message: limit.describe(limit.getScope(row.host)), until }];
    });
    return exhaustedLimits.toSorted((left, right) => right.until - left.until)[0];
  }

  /**
   * Whether the rate limits leave room for the requests that this certificate's order still has to send. The check
   * assumes that every running order will send all the requests reserved for it.
   */
  canReserve(row: CertificateState): boolean {
    return this.#getLimits(row).every((limit) => {
      const key = getKey(limit, row.host);
      return (this.#attemptTimes.get(key)?.length ?? 0) + (this.#reservedCounts.get(key) ?? 0) < limit.max;
    });
  }

  reserve(row: CertificateState): void {
    for (const key of this.#getLimits(row).map((limit) => getKey(limit, row.host)))
      this.#reservedCounts.set(key, (this.#reservedCounts.get(key) ?? 0) + 1);
  }

  #getLimits(row: CertificateState): readonly RateLimit[] {
    const { order } = row;
    const recordedKinds = order?.directory === this.#directory && order.url !== undefined ? order.recorded : [];
    const requiredKinds: readonly AttemptKind[] = ["order", "validation", getIssuanceKind(row, this.#directory)];
    return this.#limits.filter(({ kinds }) =>
      requiredKinds.some((kind) => kinds.includes(kind) && !recordedKinds.includes(kind)),
    );
  }
}

export function getIssuanceKind({ issued }: CertificateState, directory: string): AttemptKind {
  return issued?.directory === directory ? "renewal" : "issuance";
}

const maxAttempts = 200;

/** Appends an attempt, and drops old attempts that are outside the time window of every rate limit. */
export function addAttempt(
  { attempts = [] }: CertificateState,
  attempt: CertificateAttempt,
): readonly CertificateAttempt[] {
  const isRelevant = ({ kind, at }: CertificateAttempt): boolean =>
    limits.some(({ kinds, windowMs }) => kinds.includes(kind) && at + windowMs > attempt.at);
  return [...attempts.filter(isRelevant), attempt].slice(-maxAttempts);
}

/**
 * Returns the host's registered domain, using an approximation of the Public Suffix List. All hosts under an unknown
 * suffix, such as duckdns.org, are treated as one domain, which only makes the rate limits stricter.
 */
export function getRegisteredDomain(host: string): string {
  const hasTwoLabelSuffix = /\.(ac|co|com|edu|go|gov|ne|net|or|org)\.[a-z]{2}$/.test(host);
  return getValidatedName(host)
    .split(".")
    .slice(hasTwoLabelSuffix ? -3 : -2)
    .join(".");
}

function getKey({ name, getScope }: RateLimit, host: string): string {
  return `${name}/${getScope(host)}`;
}
