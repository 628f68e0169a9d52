import { createInterface } from "node:readline";
import { getErrorMessage } from "../../../base/error.ts";
import type { DoctorStep, ProbeResult } from "../../../model/network/doctor.ts";
import { type AssignmentItem, getItemKey } from "../../../model/task/assignment.ts";
import { createDataPlane } from "../data-plane.ts";

/*
 * A process on a lab host that runs only the data plane. It reads JSON commands from stdin, one per line, and writes
 * one response line to stdout for each command.
 */

export type AgentCommand =
  | { readonly kind: "apply"; readonly items: readonly AssignmentItem[] }
  | { readonly kind: "diagnose"; readonly step: DoctorStep }
  | { readonly kind: "concurrent"; readonly commands: readonly AgentCommand[] }
  | { readonly kind: "stop" }
  | { readonly kind: "teardown" };

export interface AgentResponse {
  readonly error?: string;
  readonly results?: readonly ProbeResult[];
  readonly elapsedMs: number;
}

const [stateDir = "", engineSocket] = process.argv.slice(2);
const log = (message: string, error?: unknown): void => console.error(message, error ?? "");
const dataPlane = createDataPlane({
  stateDir,
  ...(engineSocket && { engineSocket }),
  pluginDir: "/run/docker/plugins",
  log,
});
await dataPlane.start();
respond({ elapsedMs: 0 });
for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line) as AgentCommand; // The cast reflects the format that agent-process.ts writes.
  const start = performance.now();
  const outcome = await execute(command).then(
    (results) => results && { results },
    (reason: unknown) => ({ error: getErrorMessage(reason) }),
  );
  respond({ ...outcome, elapsedMs: performance.now() - start });
  if (command.kind === "stop" || command.kind === "teardown") break;
}
process.exit(0);

async function execute(command: AgentCommand): Promise<readonly ProbeResult[] | undefined> {
  if (command.kind === "diagnose") return await dataPlane.diagnose(command.step);
  if (command.kind === "apply") await dataPlane.apply(new Map(command.items.map((item) => [getItemKey(item), item])));
  else if (command.kind === "concurrent") await Promise.all(command.commands.map(execute));
  else await dataPlane[command.kind]();
  return undefined;
}

function respond(response: AgentResponse): void {
  console.log(JSON.stringify(response));
}
