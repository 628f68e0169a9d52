import { isHttpLabel } from "../../../model/http/route.ts";
import { precondition } from "../../../model/shared/error.ts";
import { listAuthServices, type NamedLabels } from "../../../model/stack/spec.ts";

interface Pruning {
  readonly stack: string;
  readonly specs: readonly NamedLabels[];
  readonly pruned: readonly string[];
}

/**
 * Throws if a route would still name a pruned service for `forward-auth`, and would therefore deny every request.
 * `current` includes every service of the cluster that has a route.
 */
export function requireUnusedForAuth({ stack, specs, pruned }: Pruning, current: readonly NamedLabels[]): void {
  const replacedNames = new Set([...specs.map(({ Name }) => Name), ...pruned]);
  const targets = current.filter(({ Name, Labels }) => pruned.includes(Name) && Object.keys(Labels).some(isHttpLabel));
  for (const { Name: name } of targets) {
    // A name without the stack's prefix remains in the file if only the service was renamed.
    const namesInFile = [name, name.slice(stack.length + 1)];
    const users = [
      ...specs.filter(({ Labels }) => listAuthServices(Labels).some((target) => namesInFile.includes(target))),
      ...current.filter(({ Name, Labels }) => !replacedNames.has(Name) && listAuthServices(Labels).includes(name)),
    ];
    if (users.length === 0) continue;
    throw precondition(
      `failed to prune service ${name}: it is the forward-auth service of ${users.map(({ Name }) => Name).join(", ")}. ` +
        "Deploy without --prune and with another host for its successor, change forward-auth of those services, and then deploy with --prune",
    );
  }
}
