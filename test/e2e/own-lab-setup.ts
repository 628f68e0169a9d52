import { lab } from "./world.ts";

/** Removes the empty directories and control groups that the Debian machine leaves under the name of the suite's lab. */
export async function teardown(): Promise<void> {
  if (lab.hosts.length === 0) await lab.down();
}
