import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { never } from "../../../../base/clock.ts";
import type { AttemptKind, CertificateAttempt } from "../../../../model/http/certificate.ts";
import { defaultAcmeDirectory as directory, stagingAcmeDirectory } from "../../../../model/http/ingress.ts";
import { type OrderFailure, recordOrderFailure } from "./backoff.ts";
import { addAttempt, getIssuanceKind, getRegisteredDomain } from "./budget.ts";
import {
  type CertificatePlan,
  type Job,
  maxBackgroundJobs,
  maxJobs,
  type PlanInput,
  planCertificates,
  renewalReserve,
} from "./plan.ts";
import { getRenewalTime, updateSchedule } from "./renewal.ts";
import { type CertificateState, dayMs, hourMs, minuteMs } from "./state.ts";

const now = 1000 * dayMs;
const ingress = { settings: {} };
const rejection: OrderFailure = { kind: "rejection", isProbeFailing: false, code: "port-closed", message: "closed" };

function createRow(host: string, fields: Partial<CertificateState> = {}): CertificateState {
  return { id: `acme/${host}`, issuer: "acme", host, ...fields };
}

function createIssued(notBefore: number, days = 90): NonNullable<CertificateState["issued"]> {
  return { chain: "", key: "", notBefore, notAfter: notBefore + days * dayMs, directory, obtainedAt: notBefore };
}

const createAttempts = (kind: AttemptKind, count: number, at: number): readonly CertificateAttempt[] =>
  Array.from({ length: count }, () => ({ kind, directory, at, owner: "" }));
const createRows = (count: number, prefix: string, fields: Partial<CertificateState> = {}): CertificateState[] =>
  Array.from({ length: count }, (_, index) => createRow(`${prefix}${index}.shop.com`, fields));
const listOrdered = ({ jobs }: CertificatePlan): readonly string[] =>
  jobs.filter(({ kind }) => kind === "order").map(({ row }) => row.host);

function plan(rows: readonly CertificateState[], input: Partial<PlanInput> = {}): CertificatePlan {
  // A host that starts with "NAME-" belongs to the stack NAME.
  const required = (input.required ?? rows).map((row) => ({
    ...row,
    owner: `stack ${/^(\w+)-/.exec(row.host)?.[1] ?? "main"}`,
  }));
  return planCertificates({ now, ingress, rows, isSuspended: false, running: new Map(), ...input, required });
}

test("stays idle when there are no routes", () => {
  expect(plan([])).toEqual({ jobs: [], internal: [], saved: [], removed: [], wakeAt: never });
});

test.each(["shop.example.com", "example.org", "shop.test", "db.internal", "intranet"])(
  "does not order a certificate for %s from Let's Encrypt, and records the failure once",
  (host) => {
    const first = plan([createRow(host)]);
    expect(first).toMatchObject({ jobs: [], saved: [{ failure: { message: expect.stringContaining("internal") } }] });
    expect(plan(first.saved, { now: now + dayMs })).toMatchObject({ jobs: [], saved: [], wakeAt: never });
  },
);

test("issues internal certificates while the cluster is suspended", () => {
  const rows = [createRow("shop.com", { issued: createIssued(now) }), createRow("a.test", { issuer: "internal" })];
  expect(plan(rows, { isSuspended: true })).toMatchObject({ jobs: [], saved: [], internal: [{ host: "a.test" }] });
});

describe("sharing between stacks", () => {
  const due = { issued: createIssued(now - 70 * dayMs) };
  const fail = (row: CertificateState): CertificateState => recordOrderFailure(row, rejection, ingress, now - hourMs);
  const start = ({ jobs }: CertificatePlan): Map<string, Job> => new Map(jobs.map((job) => [job.row.id, job]));
  /** Returns the rows of hosts that the stack has ordered certificates for, and has since removed. */
  const createOrdered = (stack: string, count: number, kind: AttemptKind = "order"): CertificateState[] =>
    createRows(count, `${stack}-old`, {
      attempts: [{ kind, directory, at: now - hourMs, owner: `stack ${stack}` }],
    });

  test("reserves job capacity for new hosts when many other hosts are failing", () => {
    const failing = ["a-", "b-", "c-"].flatMap((stack) => createRows(40, `${stack}bad`)).map(fail);
    const running = start(plan(failing));
    expect(running.size).toBe(maxBackgroundJobs);
    const fresh = createRows(40, "new");
    expect(listOrdered(plan([...failing, ...fresh], { running }))).toEqual(
      fresh.slice(0, maxJobs - renewalReserve - maxBackgroundJobs).map(({ host }) => host),
    );
  });

  test.each([
    ["new hosts", createRows(500, "big-")],
    ["renewals", createRows(500, "big-", due)],
    ["failing hosts", createRows(500, "big-").map(fail)],
    ["failing renewals", createRows(500, "big-", due).map(fail)],
  ])("starts another stack's order, retry and renewal while one stack's jobs for %s hang", (_title, backlog) => {
    const running = start(plan(backlog));
    const others = [createRow("new.com"), fail(createRow("retry.com")), createRow("due.com", due)];
    expect(listOrdered(plan([...backlog, ...others], { running }))).toEqual(["due.com", "new.com", "retry.com"]);
  });

  test("starts a renewal while several stacks fill the queue, and gives a free slot to the stack with the fewest jobs", () => {
    const backlog = [...createRows(100, "a-"), ...createRows(100, "b-")];
    const running = start(plan(backlog));
    const rows = [...backlog, createRow("new.com"), createRow("a-due.com", due)];
    expect(listOrdered(plan(rows, { running }))).toEqual(["a-due.com"]);
    running.delete(backlog[0].id);
    expect(listOrdered(plan(rows, { running }))).toEqual(["a-due.com", "new.com"]);
  });

  test("limits a stack to its share of orders, also if it has removed the hosts that it ordered", () => {
    const required = [createRow("big-new.com"), createRow("big-due.com", due), createRow("other.com")];
    const planAfter = (orders: number) => plan([...createOrdered("big", orders), ...required], { required });
    expect(listOrdered(planAfter(118))).toEqual(["big-due.com", "other.com", "big-new.com"]);
    expect(listOrdered(planAfter(120))).toEqual(["big-due.com", "other.com"]);
    expect(planAfter(120).saved).toMatchObject([
      { host: "big-new.com", failure: { message: expect.stringContaining("stack big"), retryAt: now + 2 * hourMs } },
    ]);
    expect(listOrdered(planAfter(150))).toEqual(["other.com"]);
  });

  test("keeps the account's last orders for renewals", () => {
    const required = [createRow("new.com"), createRow("due.com", due)];
    const rows = [...createOrdered("a", 120), ...createOrdered("b", 120), ...required];
    expect(listOrdered(plan(rows, { required }))).toEqual(["due.com"]);
  });

  test("leaves part of a domain's weekly certificates to the other stacks that use the domain", () => {
    const used = createOrdered("big", 35, "issuance");
    const required = [createRow("big-new.shop.com"), createRow("other.shop.com")];
    expect(listOrdered(plan(used, { required }))).toEqual(["other.shop.com"]);
    expect(listOrdered(plan(used, { required: required.slice(0, 1) }))).toEqual(["big-new.shop.com"]);
  });

  test("issues another stack's internal certificate before the backlog of a large stack", () => {
    const rows = [...createRows(6_400, "big-"), createRow("small.test")];
    const { internal } = plan(rows.map((row) => ({ ...row, issuer: "internal" })));
    expect(internal[1].host).toBe("small.test");
  });
});

describe("renewal", () => {
  const issued = createIssued(now);
  const at = { now, fraction: 0.5 };

  test("keeps the chosen renewal time while the CA's renewal window is unchanged or unavailable", () => {
    const info = { start: now + 10 * dayMs, end: now + 12 * dayMs, retryAfterMs: 0 };
    const first = updateSchedule(undefined, info, at);
    expect(first.checkAt).toBe(now + minuteMs);
    for (const next of [info, undefined])
      expect(getRenewalTime(issued, updateSchedule(first, next, { now, fraction: 0 }), now)).toBe(now + 11 * dayMs);
  });

  test.each([
    ["is in the past on arrival", -5 * dayMs, hourMs],
    ["is after the expiry", 200 * dayMs, 81 * dayMs],
  ])("keeps the renewal time within safe bounds when the renewal window from the CA %s", (_title, start, expected) => {
    const schedule = updateSchedule(
      undefined,
      { start: now + start, end: now + start + 1, retryAfterMs: undefined },
      at,
    );
    expect(getRenewalTime(issued, schedule, now)).toBe(now + expected);
  });

  test.each([
    [59, 0],
    [60, 1],
    [-5, 1],
  ])("reissues an internal certificate based on its age (%i days old, %i reissued)", (age, count) => {
    expect(
      plan([createRow("a.test", { issuer: "internal", issued: createIssued(now - age * dayMs) })]).internal,
    ).toHaveLength(count);
  });

  test("clears the failure when the user switches back to the CA that issued the current certificate", () => {
    const staging = { settings: { acmeDirectory: stagingAcmeDirectory } };
    const row = createRow("shop.com", { issued });
    expect(plan([recordOrderFailure(row, rejection, staging, now)]).saved).toEqual([row]);
  });
});

describe("backoff", () => {
  test("doubles the retry delay after each rejection, up to a maximum of one day", () => {
    let row = createRow("shop.com");
    const delays = Array.from({ length: 12 }, () => {
      row = recordOrderFailure(row, rejection, ingress, now);
      return (plan([row]).wakeAt - now) / minuteMs;
    });
    expect(delays).toEqual([2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 1440, 1440]);
  });

  test("ignores the stored backoff and recorded attempts when the clock has been set back", () => {
    const future = now + 365 * dayMs;
    const row = recordOrderFailure(
      createRow("shop.com", { attempts: createAttempts("validation", 4, future) }),
      rejection,
      ingress,
      future,
    );
    expect(listOrdered(plan([row]))).toEqual(["shop.com"]);
  });

  test("retries immediately when a suspended cluster is resumed", () => {
    const { saved } = plan([recordOrderFailure(createRow("shop.com"), rejection, ingress, now)], { isSuspended: true });
    expect(listOrdered(plan(saved))).toEqual(["shop.com"]);
  });
});

describe("budgets", () => {
  const used = createRows(50, "old", { attempts: createAttempts("issuance", 1, now - dayMs) });

  test("counts removed hosts toward the registered domain's rate limit", () => {
    const required = [
      createRow("new.shop.com"),
      createRow("due.shop.com", { issued: createIssued(now - 70 * dayMs) }),
      createRow("blog.com"),
    ];
    const result = plan([...used, ...required], { required });
    expect(listOrdered(result)).toEqual(["due.shop.com", "blog.com"]);
    expect(result.saved).toMatchObject([
      { host: "new.shop.com", failure: { code: "rate-limited", retryAt: now + 6 * dayMs } },
    ]);
    expect(plan([...used, ...result.saved], { required: result.saved, now: now + 1 }).saved).toEqual([]);
  });

  test("starts only as many concurrent orders as the rate limits still allow", () => {
    const required = createRows(10, "new");
    const first = plan(used.slice(2), { required });
    expect(first.jobs).toHaveLength(2);
    expect(
      plan(used.slice(2), { required, running: new Map(first.jobs.map((job) => [job.row.id, job])) }).jobs,
    ).toEqual([]);
  });

  test("finishes an order even if that order used up the rate limit", () => {
    const order = { directory, key: "", url: "url", recorded: ["order", "validation", "issuance"] } as const;
    const row = createRow("shop.com", { order, attempts: createAttempts("issuance", 5, now) });
    expect(listOrdered(plan([row]))).toEqual(["shop.com"]);
  });

  test("applies the limit on new orders to the whole ACME account", () => {
    const busy = createRows(300, "old", { attempts: createAttempts("order", 1, now - hourMs) });
    expect(plan(busy, { required: [createRow("blog.com")] })).toMatchObject({ jobs: [], wakeAt: now + 2 * hourMs });
  });

  test("does not apply the limits of Let's Encrypt to a private CA", () => {
    const acmeDirectory = "https://ca.test/directory";
    const attempts = createAttempts("issuance", 60, now).map((attempt) => ({ ...attempt, directory: acmeDirectory }));
    expect(plan([createRow("shop.com", { attempts })], { ingress: { settings: { acmeDirectory } } }).jobs).toHaveLength(
      1,
    );
  });

  test.each([
    ["a.b.shop.com", "shop.com"],
    ["*.shop.co.uk", "shop.co.uk"],
    ["www.shop.de", "shop.de"],
  ])("finds the registered domain of %s", (host, domain) => {
    expect(getRegisteredDomain(host)).toBe(domain);
  });

  test("stays within the certificate rate limits for any sequence of events", () => {
    const step = fc.record({
      first: fc.constantFrom(0, 0, 0, 10, 20, 30, 40, 50, 60),
      count: fc.constantFrom(0, 1, 12),
      delayMs: fc.constantFrom(1, minuteMs, 2 * hourMs),
      succeeds: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(step, { minLength: 60, maxLength: 80 }), (steps) => {
        const hosts = createRows(72, "host");
        const rows = new Map<string, CertificateState>();
        const sent: (CertificateAttempt & { host: string })[] = [];
        let time = now;
        for (const { first, count, delayMs, succeeds } of steps) {
          time += delayMs;
          const changed = { settings: {}, settingsChangedAt: time };
          const result = plan([...rows.values()], {
            now: time,
            ingress: changed,
            required: hosts.slice(first, first + count),
          });
          for (const row of result.saved) rows.set(row.id, row);
          for (const id of result.removed) rows.delete(id);
          for (const { row } of result.jobs.filter(({ kind }) => kind === "order")) {
            const attempt = { kind: succeeds ? getIssuanceKind(row, directory) : "validation", directory, at: time };
            sent.push({ ...attempt, host: row.host });
            const next = { ...row, attempts: addAttempt(row, attempt) };
            // These certificates expire within an hour, so they are renewed repeatedly.
            rows.set(
              row.id,
              succeeds
                ? { ...next, issued: createIssued(time, 1 / 24) }
                : recordOrderFailure(next, rejection, changed, time),
            );
          }
        }
        const issued = sent.filter(({ kind }) => kind !== "validation");
        // The steps take less than a week in total.
        expect(issued.filter(({ kind }) => kind === "issuance").length).toBeLessThanOrEqual(50);
        expect(
          Math.max(0, ...[...Map.groupBy(issued, ({ host }) => host).values()].map(({ length }) => length)),
        ).toBeLessThanOrEqual(5);
      }),
      { numRuns: 30 },
    );
  });
});

test.each([
  ["an unexpired certificate", { issued: createIssued(now - 80 * dayMs) }, now + 10 * dayMs],
  ["recent attempts", { attempts: createAttempts("order", 1, now - dayMs) }, now + 6 * dayMs],
])("keeps the record of an unused certificate without renewing it when the record has %s", (_title, fields, until) => {
  const rows = [createRow("shop.com", fields)];
  expect(plan(rows, { required: [] })).toMatchObject({ jobs: [], removed: [], wakeAt: until });
  expect(plan(rows, { required: [], now: until }).removed).toEqual(["acme/shop.com"]);
});

test("keeps an unused certificate that has expired only because of an unconfirmed clock jump", () => {
  const at = now + 1_000 * dayMs;
  const input = { required: [], now: at, clockJumps: [{ at, byMs: at - now }] };
  expect(plan([createRow("shop.com", { issued: createIssued(now) })], input)).toMatchObject({
    removed: [],
    wakeAt: at + dayMs,
  });
});

test.each([
  ["issuance", 15, "the previews under shop.com have used their share of 15"],
  ["order", 60, "the previews have used their share of 60 orders"],
] as const)(
  "delays the certificates of previews, but not of production, at their limit for kind %s",
  (kind, count, message) => {
    const attempts = createAttempts(kind, count, now - minuteMs).map((attempt) => ({ ...attempt, owner: "previews" }));
    const rows = [createRow("pr1.shop.com", { attempts }), createRow("pr2.shop.com"), createRow("www.shop.com")];
    const required = rows
      .slice(1)
      .map((row) => ({ ...row, owner: row.host.startsWith("pr") ? "previews" : "stack shop" }));
    const result = planCertificates({ now, ingress, rows, required, isSuspended: false, running: new Map() });
    expect(listOrdered(result)).toEqual(["www.shop.com"]);
    expect(result.saved).toMatchObject([
      { host: "pr2.shop.com", failure: { message: expect.stringContaining(message) } },
    ]);
  },
);
