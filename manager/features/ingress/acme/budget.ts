import { addToCount } from "../../../../base/collections.ts";
import type { AttemptKind, CertificateAttempt } from "../../../../model/http/certificate.ts";
import { defaultAcmeDirectory, stagingAcmeDirectory } from "../../../../model/http/ingress.ts";
import { type OwnedCertificate, previewsOwner } from "./required.ts";
import { type CertificateState, dayMs, getValidatedName, hourMs, isFromFuture } from "./state.ts";

interface RateLimit {
  readonly name:
    | "validations"
    | "orders"
    | "new-orders"
    | "owner-orders"
    | "owner-new-orders"
    | "name"
    | "domain"
    | "owner-domain"
    | "preview-orders"
    | "preview-domain";
  readonly kinds: readonly AttemptKind[];
  readonly max: number;
  readonly windowMs: number;
  /** Absent if the limit applies to every CA. */
  readonly directories?: readonly string[];
  /** Returns the key under which attempts for this host are counted. Hosts with the same key share the limit. */
  readonly getScope: (host: string, owner: string) => string;
  /** Absent if the limit delays every order. Orders that it does not delay still count toward it. */
  readonly delays?: "new-certificates" | "shared-domains" | "previews";
  readonly describe: (scope: string) => string;
}

export const historyMs = 7 * dayMs;

const orderWindow = {
  kinds: ["order"],
  windowMs: 3 * hourMs,
  directories: [defaultAcmeDirectory, stagingAcmeDirectory],
} as const;

/**
 * The rate limits of Let's Encrypt. They are modeled as sliding windows, which are stricter than the token buckets that
 * Let's Encrypt uses. Most of these limits are not applied to other CAs, which have different limits or none. Private
 * CAs in particular often issue certificates that must be renewed daily.
 *
 * All stacks share the ACME account. One stack therefore gets only half of its orders, and a fifth of the account's
 * orders and of each stack's share is reserved for renewals.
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
    ...orderWindow,
    max: 300,
    getScope: () => "",
    describe: () => "Let's Encrypt allows 300 orders in 3 hours; Skein continues automatically",
  },
  {
    name: "new-orders",
    ...orderWindow,
    max: 240,
    delays: "new-certificates",
    getScope: () => "",
    describe: () =>
      "Let's Encrypt allows 300 orders in 3 hours, and the last 60 are reserved for renewals; Skein continues automatically",
  },
  {
    name: "owner-orders",
    ...orderWindow,
    max: 150,
    getScope: (_host, owner) => owner,
    describe: (owner) => `${owner} has used its share of 150 orders in 3 hours; Skein continues automatically`,
  },
  {
    name: "owner-new-orders",
    ...orderWindow,
    max: 120,
    delays: "new-certificates",
    getScope: (_host, owner) => owner,
    describe: (owner) =>
      `${owner} has placed 120 orders in 3 hours, and the rest of its share is reserved for renewals; Skein continues automatically`,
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
  {
    name: "owner-domain",
    kinds: ["issuance"],
    max: 35,
    windowMs: historyMs,
    directories: [defaultAcmeDirectory],
    delays: "shared-domains",
    getScope: (host, owner) => `${owner} under ${getRegisteredDomain(host)}`,
    describe: (scope) =>
      `the hosts of ${scope} have used their share of 35 of the domain's 50 new certificates a week: wait, or use a wildcard host with a DNS provider`,
  },
  {
    name: "preview-orders",
    ...orderWindow,
    max: 60,
    delays: "previews",
    getScope: (_host, owner) => owner,
    describe: () => "the previews have used their share of 60 orders in 3 hours; Skein continues automatically",
  },
  {
    name: "preview-domain",
    kinds: ["issuance"],
    max: 15,
    windowMs: historyMs,
    directories: [defaultAcmeDirectory],
    delays: "previews",
    getScope: (host, owner) => `${owner} under ${getRegisteredDomain(host)}`,
    describe: (scope) =>
      `the ${scope} have used their share of 15 of the domain's 50 new certificates a week: wait, or set tls to "internal" or to a secret with a wildcard certificate`,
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
  /** The registered domains under which several stacks have hosts. */
  readonly #sharedDomains = new Set<string>();
  /** Newest first. */
  readonly #attemptTimes = new Map<string, number[]>();
  readonly #reservedCounts = new Map<string, number>();

  constructor(rows: Iterable<CertificateState>, required: readonly OwnedCertificate[], directory: string, now: number) {
    this.#directory = directory;
    this.#limits = limits.filter(({ directories }) => directories?.includes(directory) ?? true);
    const ordered = required.filter(({ issuer }) => issuer === "acme");
    const permanent = ordered.filter(({ owner }) => owner !== previewsOwner);
    for (const [domain, certificates] of Map.groupBy(permanent, ({ host }) => getRegisteredDomain(host)))
      if (certificates.some(({ owner }) => owner !== certificates[0]?.owner)) this.#sharedDomains.add(domain);
    for (const { host, attempts = [] } of rows) {
      for (const attempt of attempts.filter((recorded) => recorded.directory === directory)) {
        const { kind, at, owner } = attempt;
        for (const limit of this.#limits) {
          if (!limit.kinds.includes(kind) || at + limit.windowMs <= now || isFromFuture(at, now)) continue;
          const key = getKey(limit, host, owner);
          const times = this.#attemptTimes.get(key) ?? [];
          times.push(at);
          this.#attemptTimes.set(key, times);
        }
      }
    }
    for (const times of this.#attemptTimes.values()) times.sort((left, right) => right - left);
  }

  /** Returns the exhausted rate limit that delays this certificate's order the longest, if any. */
  findExhausted(row: CertificateState, owner: string): ExhaustedLimit | undefined {
    const exhaustedLimits = this.#getDelayingLimits(row, owner).flatMap((limit) => {
      const oldest = this.#attemptTimes.get(getKey(limit, row.host, owner))?.[limit.max - 1];
      if (oldest === undefined) return [];
      const message = limit.describe(limit.getScope(row.host, owner));
      return [{ name: limit.name, message, until: oldest + limit.windowMs }];
    });
    return exhaustedLimits.toSorted((left, right) => right.until - left.until)[0];
  }

  /**
   * Whether the rate limits leave room for the requests that this certificate's order still has to send. The check
   * assumes that every running order will send all the requests reserved for it.
   */
  canReserve(row: CertificateState, owner: string): boolean {
    return this.#getDelayingLimits(row, owner).every((limit) => {
      const key = getKey(limit, row.host, owner);
      return (this.#attemptTimes.get(key)?.length ?? 0) + (this.#reservedCounts.get(key) ?? 0) < limit.max;
    });
  }

  reserve(row: CertificateState, owner: string): void {
    for (const limit of this.#getLimits(row)) addToCount(this.#reservedCounts, getKey(limit, row.host, owner), 1);
  }

  #getDelayingLimits(row: CertificateState, owner: string): readonly RateLimit[] {
    return this.#getLimits(row).filter(({ delays }) => {
      if (delays === "previews") return owner === previewsOwner;
      if (delays === "new-certificates") return getIssuanceKind(row, this.#directory) === "issuance";
      return delays === undefined || this.#sharedDomains.has(getRegisteredDomain(row.host));
    });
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

function getKey({ name, getScope }: RateLimit, host: string, owner: string): string {
  return `${name}/${getScope(host, owner)}`;
}
