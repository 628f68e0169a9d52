import type { Attempt, AttemptKind } from "../../model/http/certificate.ts";
import { defaultAcmeDirectory, stagingAcmeDirectory } from "../../model/http/ingress.ts";
import { type CertificateState, dayMs, getValidatedName, hourMs, isFromFuture } from "./state.ts";

interface Limit {
  readonly name: "validations" | "orders" | "name" | "domain";
  readonly kinds: readonly AttemptKind[];
  readonly max: number;
  readonly windowMs: number;
  /** Absent if the limit applies to every CA. */
  readonly directories?: readonly string[];
  /** Attempts for hosts with the same scope share the limit. */
  readonly getScope: (host: string) => string;
  readonly describe: (scope: string) => string;
}

export const historyMs = 7 * dayMs;

/**
 * The limits of Let's Encrypt, as sliding windows. These are stricter than its token buckets. Other CAs have other
 * limits or none, and private CAs often issue certificates that must be renewed daily.
 */
const limits: readonly Limit[] = [
  {
    name: "validations",
    kinds: ["validation"],
    max: 4, // One less than allowed, so that an administrator can still test with another client.
    windowMs: hourMs,
    getScope: getValidatedName,
    describe: (name) => `4 validations of ${name} failed within an hour; Skein retries automatically`,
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
  readonly name: Limit["name"];
  readonly message: string;
  readonly until: number;
}

/** The remaining requests to one ACME directory, according to the attempts in all certificate rows. */
export class Budget {
  readonly #directory: string;
  readonly #limits: readonly Limit[];
  readonly #used = new Map<string, number[]>();
  readonly #reserved = new Map<string, number>();

  constructor(rows: Iterable<CertificateState>, directory: string, now: number) {
    this.#directory = directory;
    this.#limits = limits.filter(({ directories }) => directories?.includes(directory) ?? true);
    for (const { host, attempts = [] } of rows) {
      for (const { kind, at } of attempts.filter((attempt) => attempt.directory === directory)) {
        for (const limit of this.#limits) {
          if (!limit.kinds.includes(kind) || at + limit.windowMs <= now || isFromFuture(at, now)) continue;
          const times = this.#used.get(getKey(limit, host)) ?? [];
          times.push(at);
          this.#used.set(getKey(limit, host), times);
        }
      }
    }
  }

  /** Returns the limit that delays the row's remaining requests the longest. */
  findExhausted(row: CertificateState): ExhaustedLimit | undefined {
    const exhausted = this.#getLimits(row).flatMap((limit) => {
      const times = this.#used.get(getKey(limit, row.host)) ?? [];
      if (times.length < limit.max) return [];
      const until = (times.toSorted((left, right) => right - left)[limit.max - 1] ?? 0) + limit.windowMs;
      return [{ name: limit.name, message: limit.describe(limit.getScope(row.host)), until }];
    });
    return exhausted.toSorted((left, right) => right.until - left.until)[0];
  }

  /** Whether the row's remaining requests fit, even if every running order uses its reservation. */
  canReserve(row: CertificateState): boolean {
    return this.#getLimits(row).every((limit) => {
      const key = getKey(limit, row.host);
      return (this.#used.get(key)?.length ?? 0) + (this.#reserved.get(key) ?? 0) < limit.max;
    });
  }

  reserve(row: CertificateState): void {
    for (const key of this.#getLimits(row).map((limit) => getKey(limit, row.host)))
      this.#reserved.set(key, (this.#reserved.get(key) ?? 0) + 1);
  }

  #getLimits(row: CertificateState): readonly Limit[] {
    const { order } = row;
    const recorded = order?.directory === this.#directory && order.url !== undefined ? order.recorded : [];
    const needed: readonly AttemptKind[] = ["order", "validation", getIssuanceKind(row, this.#directory)];
    return this.#limits.filter(({ kinds }) => needed.some((kind) => kinds.includes(kind) && !recorded.includes(kind)));
  }
}

export function getIssuanceKind({ issued }: CertificateState, directory: string): AttemptKind {
  return issued?.directory === directory ? "renewal" : "issuance";
}

const attemptsMax = 200;

/** Appends an attempt, and drops the attempts that no limit depends on any longer. */
export function addAttempt({ attempts = [] }: CertificateState, attempt: Attempt): readonly Attempt[] {
  const isRelevant = ({ kind, at }: Attempt): boolean =>
    limits.some(({ kinds, windowMs }) => kinds.includes(kind) && at + windowMs > attempt.at);
  return [...attempts.filter(isRelevant), attempt].slice(-attemptsMax);
}

/**
 * Approximates the Public Suffix List. An unknown suffix such as duckdns.org counts as one domain, which only makes the
 * budget stricter.
 */
export function getRegisteredDomain(host: string): string {
  const hasLongSuffix = /\.(ac|co|com|edu|go|gov|ne|net|or|org)\.[a-z]{2}$/.test(host);
  return getValidatedName(host)
    .split(".")
    .slice(hasLongSuffix ? -3 : -2)
    .join(".");
}

function getKey({ name, getScope }: Limit, host: string): string {
  return `${name}/${getScope(host)}`;
}
