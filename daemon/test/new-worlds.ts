import { afterEach, beforeEach } from "vitest";
import { World } from "./world.ts";

/** Creates a new test cluster for each test in the file. Prints the nodes' logs if the test fails, or with LOGS=1. */
export function inNewWorlds(take: (world: World) => void): void {
  let world: World;
  beforeEach(() => {
    world = new World();
    take(world);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === "fail" || process.env["LOGS"] === "1") process.stderr.write(world.logs);
    await world.close();
  });
}
