import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { etcdScenarios } from "../scenario/etcd-scenarios.ts";
import { runScenario } from "../scenario/runner.ts";
import { simulate } from "../sim/simulation.ts";
import { diskChecks } from "./disk-checks.ts";

/** The location where a check failed, and the first line of its error message. */
export interface Finding {
  readonly location: string;
  readonly message: string;
}

export type CheckName = "simulation" | "scenario" | "disk";

export interface Limits {
  readonly seeds: number;
}

/** The checks that try to detect a bug in the loaded sources. */
export const checks: Record<CheckName, (limits: Limits) => Promise<Finding | undefined>> = {
  simulation: async ({ seeds }) => {
    for (let seed = 1; seed <= seeds; seed += 1) {
      const message = await captureFailure(() => simulate(seed));
      if (message !== undefined) return { location: `seed ${seed}`, message };
    }
    return undefined;
  },
  scenario: async () => {
    for (const file of scenarioFiles()) {
      const { differences, error } = runScenario(readFileSync(file, "utf8"));
      const [first] = differences;
      const name = file.replace(/^.*\//, "");
      if (first !== undefined)
        return { location: `${name}:${first.line}`, message: describeDifference(first.expected, first.actual) };
      if (error !== undefined) return { location: name, message: error };
    }
    return undefined;
  },
  disk: async () => {
    for (const [location, check] of Object.entries(diskChecks)) {
      const message = await captureFailure(check);
      if (message !== undefined) return { location, message };
    }
    return undefined;
  },
};

/** Returns this package's scenario files, followed by etcd's scenario files if they are available. */
function scenarioFiles(): readonly string[] {
  const directories = [
    join(import.meta.dirname, "../../scenario"),
    ...(etcdScenarios === undefined ? [] : [etcdScenarios]),
  ];
  return directories.flatMap((directory) =>
    readdirSync(directory)
      .filter((name) => name.endsWith(".txt"))
      .sort()
      .map((name) => join(directory, name)),
  );
}

async function captureFailure(run: () => unknown): Promise<string | undefined> {
  try {
    await run();
    return undefined;
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    return (text.split("\n")[0] ?? "").replace(/^seed .* ms: /, "").replace(/^raft invariant violated: /, "");
  }
}

/** Describes the first line that differs from the expected output. */
function describeDifference(expected: readonly string[], actual: readonly string[]): string {
  const longer = actual.length > expected.length ? actual : expected;
  const at = longer.findIndex((_, position) => actual[position] !== expected[position]);
  return `prints "${(actual[at] ?? "nothing more").trim()}", not "${(expected[at] ?? "nothing more").trim()}"`;
}
