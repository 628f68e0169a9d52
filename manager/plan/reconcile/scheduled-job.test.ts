import fc from "fast-check";
import { expect, test } from "vitest";
import { findActiveRun } from "../../../model/service/job-run.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Task } from "../../../model/task/task.ts";
import type { AppliedChange } from "../../store/state.ts";
import { ScenarioRunner } from "../scenario/runner.ts";

/*
 * Runs a job that is due every minute, with random delays, completions and leader changes. Each scheduled run must be
 * started or skipped exactly once.
 */

const step = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: 1, max: 150_000 }).map((ms) => `wait ${ms}`) },
  // Simulates a period without a leader. The period lasts less than a minute, so no run is missed.
  { weight: 2, arbitrary: fc.integer({ min: 1, max: 59_000 }).map((ms) => `away ${ms}`) },
  { weight: 3, arbitrary: fc.constant("leader") },
  { weight: 4, arbitrary: fc.constant("work") },
  { weight: 4, arbitrary: fc.constantFrom("end complete", "end failed") },
);

test.each(["skip", "queue", "replace"])(
  "handles each due time of a scheduled job exactly once across leader changes (overlap=%s)",
  (overlap) => {
    fc.assert(
      fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), (steps) => {
        const script = new ScenarioRunner();
        const answers = new DueTimeLog();
        script.world.onApplied = (changes) => answers.look(changes);
        script.run(
          `create job job=1:1 restart=none label=skein.schedule=*~*~*~*~* label=skein.schedule.overlap=${overlap}`,
        );
        const begin = script.world.now;
        for (const line of steps) take(script, line);
        script.run("leader");
        const minutes = Math.floor(script.world.now / minuteMs) - Math.floor(begin / minuteMs);
        const due = Array.from({ length: minutes }, (_, at) => (Math.floor(begin / minuteMs) + 1 + at) * minuteMs);
        const waiting = script.world.state.serviceByName("job")?.runs?.queued ?? [];
        expect([...answers.byDue.keys()].concat(waiting).sort((left, right) => left - right)).toEqual(due);
        expect(answers.iterations).toEqual(answers.iterations.map((_, at) => at + 1));
      }),
      { numRuns: Number(process.env["RUNS"] ?? 60) },
    );
  },
);

const minuteMs = 60_000;

function take(script: ScenarioRunner, line: string): void {
  const [, outcome] = line.split(" ");
  const task = [...script.world.state.tasks()].find(({ status }) => status.state === "running");
  if (!line.startsWith("end")) script.run(line);
  if (line.startsWith("away")) script.run("leader");
  if (line.startsWith("end") && task !== undefined) script.end(task, outcome === "failed" ? "failed" : "complete");
}

/** Records how each due time was handled. */
class DueTimeLog {
  /** The iteration started for each due time, or undefined if the due time was skipped. */
  readonly byDue = new Map<number, number | undefined>();
  /** The iterations in the order in which they started. */
  readonly iterations: number[] = [];

  look(changes: readonly AppliedChange[]): void {
    for (const { change } of changes) {
      if (change.table === "service" && change.row !== undefined) this.#recordChanges(change.row);
      if (change.table === "task" && change.row !== undefined) this.#isOfARun(change.row);
    }
  }

  #recordChanges({ runs, jobIteration = 0 }: Service): void {
    for (const { due, iteration } of runs?.history ?? []) {
      // The decision to run or skip a due time is final.
      if (this.byDue.has(due)) expect(this.byDue.get(due)).toBe(iteration);
      else if (iteration !== undefined) this.iterations.push(iteration);
      this.byDue.set(due, iteration);
    }
    const open = runs && findActiveRun(runs);
    if (open !== undefined) expect(open.iteration).toBe(jobIteration);
    expect((runs?.history ?? []).filter(({ outcome }) => outcome === "running").length).toBeLessThanOrEqual(1);
  }

  #isOfARun({ jobIteration = 0 }: Task): void {
    expect(jobIteration).toBeGreaterThan(0);
  }
}
