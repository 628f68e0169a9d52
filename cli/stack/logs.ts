import { ApiError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { type Context, command } from "../command.ts";
import { type LogValues, logFlags, printLogs } from "../service/print-logs.ts";

export const logs = command({
  usage: "stack logs [OPTIONS] STACK [SERVICE...]",
  summary: "Fetch the logs of a stack",
  about:
    "Fetch the logs of all services of a stack, or of the listed services, sorted by time. With --follow, lines are " +
    "printed as they arrive, including the lines of services that are added later.",
  examples: [
    ["skein stack logs -f --tail 20 shop", "Show the last 20 lines of each task and follow new output"],
    ["skein stack logs --since 1h --grep error -i shop web db", "Search the last hour of two services"],
  ],
  next: "run 'skein stack ps STACK' to list the stack's tasks",
  flags: logFlags,
  arguments: { min: 1 },
  run: printStackLogs,
});

export async function printStackLogs(
  context: Context,
  values: LogValues,
  [stack = "", ...services]: readonly string[],
): Promise<number> {
  const path = `/skein/v1/stacks/${encodeURIComponent(stack)}/logs` as const;
  try {
    await printLogs(context, values, { path, filter: { services: services.join(",") }, isTty: false, slots: 0 });
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404 || values.all === true) throw error;
    throw new CliError(`${error.message}\nTo read the logs of a removed stack or service, add --all.`);
  }
  return 0;
}
