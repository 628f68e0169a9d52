import type { Node } from "../model/node/node.ts";
import type { TaskSpec } from "../model/service/spec.ts";
import { type Constraint, satisfiesConstraints } from "./constraint.ts";
import type { FreeResources } from "./free-resources.ts";
import type { Demand } from "./load.ts";
import { getNodeQuarantineReason } from "./placeholder-node.ts";

/** Returns the reasons why a node is unavailable for new tasks. */
export function describeUnavailability(node: Node): readonly string[] {
  const { status, spec } = node;
  const reason = getNodeQuarantineReason(node);
  if (reason !== undefined) return [reason];
  const message = status.message === "" ? "" : ` (${status.message})`;
  return [
    ...(status.state === "ready" ? [] : [`the node is ${status.state}${message}`]),
    ...(spec.Availability === "active" ? [] : [`the node's availability is ${spec.Availability}`]),
  ];
}

/** Describes each resource for which the request exceeds the free amount. */
export function describeShortages(demand: Demand, left: FreeResources): readonly string[] {
  const cpus = { requested: demand.nanoCpus, free: left.nanoCpus };
  const memory = { requested: demand.memoryBytes, free: left.memoryBytes };
  const missing = demand.names.filter((name) => left.named(name) !== "free");
  const named = missing.map((name) =>
    left.named(name) === "taken" ? `${name} is in use by another task` : `the node does not have ${name}`,
  );
  const generic = [...demand.generic].map(([kind, requested]) => {
    const free = left.generic(kind);
    // Report a missing named resource by its name, which is more useful than a count.
    const isReportedByName = missing.some((name) => name.startsWith(`${kind}=`));
    return requested <= free || isReportedByName ? "" : `needs ${requested} ${kind}, ${Math.max(0, free)} free`;
  });
  return [
    cpus.requested <= cpus.free ? "" : `needs ${formatShortage(cpus, 1e9, " CPUs")}`,
    memory.requested <= memory.free ? "" : `needs ${formatShortage(memory, 2 ** 20, " MiB of memory")}`,
    ...generic,
    ...named,
  ].filter((reason) => reason !== "");
}

/** Describes each unsatisfied constraint, with the node's actual value. */
export function describeUnmetConstraints(constraints: readonly Constraint[], node: Node): readonly string[] {
  return constraints
    .filter((constraint) => !satisfiesConstraints([constraint], node))
    .map((constraint) => {
      const expression = `${constraint.key}${constraint.equal ? "==" : "!="}${constraint.value}`;
      const actual = constraint.read === "address" ? node.status.address : constraint.read?.(node);
      if (actual === undefined) return `constraint ${expression} is not satisfied: unknown key`;
      return `constraint ${expression} is not satisfied: the node has ${actual === "" ? "no value" : `"${actual}"`}`;
    });
}

type Platforms = NonNullable<NonNullable<TaskSpec["Placement"]>["Platforms"]>;

/** Describes the node's platform and the supported platforms. */
export function describePlatformMismatch(platforms: Platforms, { description }: Node): string {
  const name = (os: string | undefined, architecture: string | undefined) => `${os || "any"}/${architecture || "any"}`;
  const allowed = platforms.map(({ OS, Architecture }) => name(OS, Architecture));
  return `the image supports ${allowed.join(", ")}, but the node is ${name(description?.os, description?.architecture)}`;
}

/** Rounds the requested amount up and the free amount down, so that they never appear equal. */
function formatShortage(
  { requested, free }: { readonly requested: number; readonly free: number },
  unit: number,
  name: string,
) {
  const requestedRoundedUp = Math.ceil((requested / unit) * 1000) / 1000;
  const freeRoundedDown = Math.floor((Math.max(0, free) / unit) * 1000) / 1000;
  return `${requestedRoundedUp}${name}, ${freeRoundedDown} free`;
}
