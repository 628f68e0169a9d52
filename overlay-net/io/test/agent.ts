import { createInterface } from "node:readline";
import { getErrorMessage } from "../../../base/error.ts";
import type { DoctorStep, ProbeResult } from "../../../model/network/doctor.ts";
import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import { createDataplane } from "../dataplane.ts";

/*
 * Runs only the data plane, as a process on a lab host. It reads JSON commands from stdin, one per line, and writes one
 * response line to stdout for each.
 */

export type Order =
  | { readonly kind: "apply"; readonly items: readonly AssignmentItem[] }
  | { readonly kind: "diagnose"; readonly step: DoctorStep }
  | { readonly kind: "stop" }
  | { readonly kind: "teardown" };

export interface Answer {
  readonly error?: string;
  readonly results?: readonly ProbeResult[];
  readonly elapsedMs: number;
}

const [stateDir = "", engineSocket] = process.argv.slice(2);
const log = (message: string, error?: unknown): void => console.error(message, error ?? "");
const dataplane = createDataplane({
  stateDir,
  ...(engineSocket && { engineSocket }),
  pluginDir: "/run/docker/plugins",
  log,
});
await dataplane.start();
say({ elapsedMs: 0 });
for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line) as Order; // Written by agent-process.ts.
  const start = performance.now();
  const outcome = await carryOut(order).then(
    (results) => results && { results },
    (reason: unknown) => ({ error: getErrorMessage(reason) }),
  );
  say({ ...outcome, elapsedMs: performance.now() - start });
  if (order.kind === "stop" || order.kind === "teardown") break;
}
process.exit(0);

async function carryOut(order: Order): Promise<readonly ProbeResult[] | undefined> {
  if (order.kind === "diagnose") return await dataplane.diagnose(order.step);
  if (order.kind === "apply") await dataplane.apply(new Map(order.items.map((item) => [getItemKey(item), item])));
  else await dataplane[order.kind]();
  return undefined;
}

function say(answer: Answer): void {
  console.log(JSON.stringify(answer));
}
