import { afterAll, beforeAll, test } from "vitest";
import { Lab } from "../../deploy/lab/lab.ts";
import { labName } from "../e2e/harness/cluster.ts";
import { createTwins, startTwinLab } from "./lab/twin-lab.ts";
import { runSequence } from "./run-sequence.ts";

const sequenceTimeoutMs = 900_000;

/**
 * Defines a test for each seed. Several command sequences run concurrently in one lab, because they spend most of their
 * time waiting for Swarm.
 */
export function defineDifferentialTests(seeds: readonly number[]): void {
  const lab = new Lab(`${labName}twin`);
  beforeAll(() => startTwinLab(lab));
  afterAll(() => lab.down());
  test.concurrent.each(seeds)(
    "Skein behaves like Docker Swarm for seed %i",
    (seed) => runSequence(createTwins(lab), seed),
    sequenceTimeoutMs,
  );
}
