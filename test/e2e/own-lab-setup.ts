import { lab } from "./harness/cluster.ts";

/**
 * Removes the empty directories and cgroups that the simulated Debian host leaves behind. They are named after the
 * suite's lab.
 */
export async function teardown(): Promise<void> {
  if (lab.hosts.length === 0) await lab.down();
}
