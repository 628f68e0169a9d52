import { describe, expect, test } from "vitest";
import { never } from "../../../base/clock.ts";
import { complete } from "../../../base/pausable.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import type { Context } from "../../control/context.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { UnplannableError } from "../../plan/fault/unplannable.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import type { Draft } from "../../store/draft.ts";
import { createState, restoreState } from "../../store/state.ts";
import { type Input, runPlanningCycle } from "./planning-cycle.ts";

const onInternalError = (error: unknown): never => {
  throw error;
};
const context: Context = { now: 0, mint: () => asId("new"), voters: [], features: managerFeatures };

test("leaves reports for the next cycle when they do not fit into the Raft entry", () => {
  let plans = 0;
  const plan = (): number => {
    plans += 1;
    return never;
  };
  const half = limits.cycleReportsMax / 2;
  expect(
    complete(
      runPlanningCycle(createState(), [half, half, 1].map(reports), {
        context,
        plan,
        quarantine: onInternalError,
        onInternalError,
      }),
    ).outcomes,
  ).toHaveLength(2);
  // A single message is always processed, regardless of its size.
  expect(
    complete(
      runPlanningCycle(createState(), [2 * half + 1, 1].map(reports), {
        context,
        plan,
        quarantine: onInternalError,
        onInternalError,
      }),
    ).outcomes,
  ).toHaveLength(1);
  expect(plans).toBe(2);
});

describe("an internal error", () => {
  const service = (id: string): Change => ({ table: "service", id, row: getRow(id) });
  const secret: Input = {
    kind: "command",
    command: { kind: "createSecret", spec: { Name: "s", Labels: {}, Data: "" } },
  };
  const create: Input = { kind: "command", command: { kind: "createService", spec: serviceSpec("bad", []) } };

  /** Runs a planning cycle over these services. Planning fails whenever it includes a faulty service. */
  function decide(committed: readonly string[], inputs: readonly Input[]) {
    const quarantine: string[] = [];
    const internalErrors: string[] = [];
    const cause = new Error("cannot");
    const state = restoreState(committed.map(service), 1);
    const plan = (draft: Draft): number => {
      const bad = [...draft.services()].find(({ id, spec }) => spec.Name.startsWith("bad") && !quarantine.includes(id));
      if (bad !== undefined) throw new UnplannableError([{ table: "service", id: bad.id, cause }], { cause });
      return never;
    };
    const cycle = complete(
      runPlanningCycle(state, inputs, {
        context,
        plan,
        quarantine: ({ faultyRows: culprits }) => quarantine.push(...culprits.map(({ id }) => id)),
        onInternalError: ({ message }) => internalErrors.push(message),
      }),
    );
    return {
      outcomes: cycle.outcomes.map((one) => (one.kind === "done" ? "done" : one.error.code)),
      aside: quarantine,
      mistakes: internalErrors,
    };
  }

  test("quarantines an existing service that makes planning fail", () => {
    expect(decide(["good", "bad1", "bad2"], [secret])).toMatchObject({ outcomes: ["done"], aside: ["bad1", "bad2"] });
  });

  test("rejects only the command that would create a faulty service", () => {
    expect(decide(["good"], [secret, create])).toMatchObject({ outcomes: ["done"], aside: [] });
    expect(decide(["good"], [create, secret])).toMatchObject({ outcomes: ["INTERNAL"], aside: [] });
  });

  test("discards a command that throws an unexpected error, without crashing", () => {
    const nonsense = { kind: "command", command: { kind: "createService" } } as Input; // An invalid command that no Skein client would send.
    const { outcomes, mistakes: internalErrors } = decide([], [nonsense, secret]);
    expect(outcomes).toEqual(["INTERNAL", "done"]);
    expect(internalErrors).toHaveLength(1);
  });
});

function getRow(id: string): Service {
  const meta = { version: 1, createdAt: 0, updatedAt: 0 };
  return { id: asId(id), meta, spec: serviceSpec(id, []), specVersion: 1, endpoint: { ports: [], virtualIps: [] } };
}

function reports(count: number): Input {
  const report: TaskReport = { taskId: asId("t"), state: "running", timestamp: 0, message: "started" };
  const observation: Observation = {
    kind: "reports",
    nodeId: asId("n"),
    reports: Array.from({ length: count }, () => report),
  };
  return { kind: "observation", observation };
}

test("evicts old idempotency keys by age and by count when a new key is stored", () => {
  const row = (id: string, createdAt: number): Change => {
    const meta = { version: 1, createdAt, updatedAt: createdAt };
    return { table: "keyedChange", id, row: { id, meta, digest: "d", result: { warnings: [] } } };
  };
  const now = 10 * times.idempotencyKeyTtlMs;
  const old = row("old", now - times.idempotencyKeyTtlMs);
  const recent = Array.from({ length: limits.idempotencyKeysMax }, (_, at) => row(`k${at}`, now - 1));
  const spec = { Name: "s", Labels: {}, Data: "" };
  const changed = (committed: readonly Change[], key: object) => {
    const inputs: readonly Input[] = [{ kind: "command", command: { kind: "createSecret", spec, ...key } }];
    const options = { context: { ...context, now }, plan: () => never, quarantine: onInternalError, onInternalError };
    const { entry } = complete(runPlanningCycle(restoreState(committed, 1), inputs, options));
    return entry?.changes
      .map(({ table, id, row: put }) => `${put === undefined ? "drop" : "put"} ${table} ${id}`)
      .sort();
  };
  const key = { key: { id: "new", digest: "d" } };
  expect(changed([old, row("k0", now - 1)], key)).toEqual([
    "drop keyedChange old",
    "put keyedChange new",
    "put secret new",
  ]);
  expect(changed(recent, key)).toEqual(["drop keyedChange k0", "put keyedChange new", "put secret new"]);
  expect(changed([old], {})).toEqual(["put secret new"]);
});
