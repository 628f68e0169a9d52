import { expect, test } from "vitest";
import { never } from "../../../base/clock.ts";
import { complete } from "../../../base/pausable.ts";
import type { AuditBatch, AuditedChange } from "../../../model/cluster/audit.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { asId, type Id } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { apply, createState, type State } from "../../store/state.ts";
import { runPlanningCycle } from "./planning-cycle.ts";

/** A fake leader that applies the changes of each planning cycle immediately, without Raft. */
class TestLeader {
  readonly state: State = createState();
  #now = 0;
  #minted = 0;

  run(...commands: readonly Command[]): readonly string[] {
    this.#now += 32; // The timestamps are chosen so that every cycle prunes old audit entries.
    const cycle = complete(
      runPlanningCycle(
        this.state,
        commands.map((command) => ({ kind: "command", command })),
        {
          context: { now: this.#now, mint: this.#mint, voters: [], features: managerFeatures },
          plan: () => never,
          quarantine: fail,
          onInternalError: fail,
        },
      ),
    );
    if (cycle.entry !== undefined) apply(this.state, { index: this.#now, ...cycle.entry });
    return cycle.outcomes.map((outcome) => (outcome.kind === "done" ? "done" : outcome.error.code));
  }

  get audited(): readonly (AuditedChange & Pick<AuditBatch, "meta">)[] {
    return [...this.state.auditBatches()].flatMap(({ meta, changes }) =>
      changes.map((change) => ({ meta, ...change })),
    );
  }

  readonly #mint = <Kind extends string>(): Id<Kind> => {
    this.#minted += 1;
    return asId(`id${this.#minted}`);
  };
}

function fail(error: Error): never {
  throw error;
}

const createSecret = (name: string, by: string): Command => ({
  kind: "createSecret",
  spec: { Name: name, Labels: {}, Data: "" },
  by,
});
const remove = (id: string, by: string): Command => ({ kind: "removeSecret", id: asId(id), by });

test("records a rejected change with its reason", () => {
  const cycles = new TestLeader();
  const spec = serviceSpec("web", ["constraint=nonsense"]);
  expect(cycles.run({ kind: "createService", spec, by: "alice", askedFrom: "10.0.0.7" })).toEqual(["UNKNOWN"]);
  expect(cycles.audited).toMatchObject([
    {
      by: "alice",
      from: "10.0.0.7",
      asked: "service create web",
      details: "image web:1",
      objects: [],
      refused: { count: 1, reason: expect.stringContaining("constraint expected") },
    },
  ]);
});

test("merges a user's repeated rejections into one audit entry", () => {
  const cycles = new TestLeader();
  expect(cycles.run(createSecret("key", "alice"), createSecret("key", "bob"))).toEqual(["done", "PAYLOAD_EXISTS"]);
  cycles.run(createSecret("key", "bob"), createSecret("key", "bob"));
  cycles.run(createSecret("key", "alice"));
  const refused = cycles.audited.filter((row) => row.refused !== undefined);
  expect(refused.map(({ by, refused: { count } = { count: 0 }, meta }) => [by, count, meta])).toMatchObject([
    ["bob", 3, { createdAt: 32, updatedAt: 64 }],
    ["alice", 1, { createdAt: 96, updatedAt: 96 }],
  ]);
});

test("does not store a rejected request as the result of its idempotency key", () => {
  const cycles = new TestLeader();
  const keyed: Command = { ...createSecret("key", "alice"), key: { id: "k", digest: "d" } };
  const noted: Command = {
    kind: "noteRefusal",
    refused: keyed,
    reason: "no",
    by: "alice",
    key: { id: "k", digest: "d" },
  };
  expect(cycles.run(noted, keyed)).toEqual(["done", "done"]);
  expect([...cycles.state.secrets()]).toHaveLength(1);
});

test("keeps other users' entries when one user floods the log", () => {
  const cycles = new TestLeader();
  cycles.run(createSecret("key", "alice"), remove("nothing", "alice"));
  const size = limits.auditedChangesMax;
  for (const cycle of [1, 2, 3])
    cycles.run(...Array.from({ length: size }, (_, at) => remove(`${cycle}-${at}`, "mallory")));
  const of = (name: string) => cycles.audited.filter(({ by }) => by === name).map(({ asked: requested }) => requested);
  expect(of("alice")).toEqual(["secret create key", "secret rm nothing"]);
  expect(of("mallory")).toHaveLength(limits.auditedDenialsMax - 1);
  expect(of("mallory").at(-1)).toBe(`secret rm 3-${size - 1}`);
});

test("keeps the latest 1,000 audit entries plus the entries of the current planning cycle", () => {
  const cycles = new TestLeader();
  const size = limits.auditedChangesMax;
  const create = (name: string, count: number) =>
    cycles.run(...Array.from({ length: count }, (_, at) => createSecret(`${name}${at}`, "alice")));
  create("first", 2 * size);
  create("second", size - 1);
  expect(cycles.audited).toHaveLength(3 * size - 1);
  create("third", 1);
  expect(cycles.audited).toHaveLength(size);
  expect(cycles.audited.map(({ asked: requested }) => requested).slice(-2)).toEqual([
    `secret create second${size - 2}`,
    "secret create third0",
  ]);
});

test("records a refusal for losses only if the client does not show it as a prompt", () => {
  const leader = new TestLeader();
  const route = ["skein.http.host=shop.example", "skein.http.port=80"];
  leader.run({ kind: "createService", spec: serviceSpec("web", [...route, "skein.http.allow=10.0.0.0/8"]) });
  const { id, meta } = leader.state.serviceByName("web") ?? expect.unreachable();
  const request = { id, version: meta.version, spec: serviceSpec("web", route), by: "alice" };
  const update = { kind: "updateService", ...request, registryAuthFrom: "spec", rollback: false } as const;
  expect(leader.run({ ...update, promptsForLosses: true })).toEqual(["CONFLICT"]);
  expect(leader.audited).toEqual([]);
  leader.run(update);
  expect(leader.audited).toMatchObject([{ refused: { reason: expect.stringContaining("would cause this loss") } }]);
});
