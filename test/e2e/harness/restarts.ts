import { onTestFinished } from "vitest";
import { docker } from "./cluster.ts";

/**
 * Lengthens the heartbeat period until the test ends. With the default period, a node is marked down if its skeind
 * takes more than three seconds to restart, which depends on the host's speed.
 */
export async function allowSlowRestarts(): Promise<void> {
  await docker("m1", "swarm", "update", "--dispatcher-heartbeat", "10s");
  onTestFinished(async () => void (await docker("m1", "swarm", "update", "--dispatcher-heartbeat", "1s")));
}
