import { lab } from "./harness/cluster.ts";

/** Removes the empty directories and cgroups that the simulated Debian host leaves under the suite's lab name. */
export async function teardown(): Promise<void> {
  if (lab.hosts.length === 0) await lab.down();
}
