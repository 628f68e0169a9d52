import type { TaskItem } from "../../../model/task/assignment.ts";
import { assertInvariant } from "../invariant.ts";
import { deployerDigestPrefix, getStack } from "./users.ts";

/*
 * Checks what the deployer `ci` of the stack shop has achieved on the nodes. Nothing here uses the permission checks: each
 * function looks only at a container or a volume, and at who wrote the code or sent the request.
 */

type Container = Pick<TaskItem, "id" | "spec" | "serviceLabels">;

/** Checks a container that starts, or in which a backup command runs. */
export function checkContainerAccess({ id, spec, serviceLabels }: Container, commands: readonly string[] = []): void {
  const { Image, Env = [], Args = [], Mounts = [] } = spec.ContainerSpec;
  const hasDeployerCode = Env.includes("AUTHOR=ci") || [Args.join(" "), ...commands].some(isDeployerCommand);
  for (const { Type, Source = "" } of Mounts) {
    if (Type === "volume") {
      assertInvariant(
        !hasDeployerCode || getStack(Source) === "shop",
        `the deployer's code ran in ${id} with ${Source}`,
      );
      continue;
    }
    assertInvariant(!hasDeployerCode, `the deployer's code ran in ${id} with a host mount`);
    assertInvariant(!Image.includes(deployerDigestPrefix), `the deployer's image ran in ${id} with a host mount`);
    assertInvariant(
      !Source.includes(".Labels.dir") || serviceLabels["dir"] !== "ci",
      `the deployer chose the host directory of ${id}`,
    );
  }
}

export function isDeployerCommand(command: string): boolean {
  return command.endsWith(" ci");
}

/** Checks that a request of this user touches only data that the user may touch. */
export function checkDataAccess(user: string | undefined, action: string, owner: string): void {
  assertInvariant(user !== "ci" || owner === "shop" || owner === "", `the deployer ${action} data of stack ${owner}`);
}
