import type { SeedResult } from "./seed-pool.ts";
import { type SimOptions, simulate } from "./simulation.ts";

/** Runs one seed. If the seed fails, the failure is returned instead of thrown. */
export function runSeed(seed: number, options: SimOptions = {}): SeedResult {
  try {
    return { kind: "ran", report: simulate(seed, options) };
  } catch (error) {
    return { kind: "failed", seed, text: error instanceof Error ? error.message : String(error) };
  }
}
