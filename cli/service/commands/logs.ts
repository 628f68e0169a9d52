import { type Api, ApiError } from "../../../client/api/api.ts";
import { CliError } from "../../../client/error.ts";
import type { Service, Task } from "../../../model/api/responses.ts";
import { type Context, command } from "../../command.ts";
import { type LogSource, type LogValues, logFlags, printLogs } from "../print-logs.ts";

export const logs = command({
  usage: "service logs [OPTIONS] SERVICE|TASK",
  summary: "Fetch the logs of a service or task",
  about:
    "Fetch the logs of a single task, or of all tasks of a service across all nodes. With --grep or --all, " +
    "the lines of all tasks are sorted by time.",
  examples: [
    ["skein service logs -f --tail 20 web", "Show the last 20 lines and follow new output"],
    ["skein service logs --all --grep ECONNREFUSED web", "Search all logs of web, including those of removed tasks"],
  ],
  next: "run 'skein service ps NAME' to list the service's tasks",
  flags: logFlags,
  arguments: { min: 1, max: 1 },
  run: printServiceLogs,
});

export async function printServiceLogs(
  context: Context,
  values: LogValues,
  [target = ""]: readonly string[],
): Promise<number> {
  const name = encodeURIComponent(target);
  const source = await findLogSource(context.api, name);
  if (source === undefined && values.all !== true)
    throw new CliError(`no such task or service: ${target}\nTo read the logs of a removed service, add --all.`);
  // Docker's route sends a TTY's output without frames, so its lines cannot get a prefix.
  const needsFrames = source?.isTty === true && values.raw !== true;
  if (source !== undefined && values.all !== true && values.grep.length === 0 && !needsFrames) {
    await printLogs(context, values, source);
    return 0;
  }
  // Only the nodes' archives show whether an unknown name was a service or a task.
  let rejection: ApiError | undefined;
  for (const path of source === undefined ? [`/services/${name}/logs`, `/tasks/${name}/logs`] : [source.path]) {
    try {
      await printLogs(context, values, { path: `/skein/v1${path}`, isTty: false, slots: source?.slots ?? 0 });
      return 0;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (!isNotFound(error)) rejection ??= error;
    }
  }
  throw rejection ?? new CliError(`no such task or service, and no node has its logs: ${target}`);
}

async function findLogSource(api: Api, name: string): Promise<LogSource | undefined> {
  try {
    const service = await api.get<Service>(`/services/${name}`);
    const replicas = service.Spec.Mode.Replicated?.Replicas ?? 0;
    const isTty = service.Spec.TaskTemplate.ContainerSpec.TTY === true;
    return { path: `/services/${name}/logs`, isTty, slots: replicas };
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  try {
    const task = await api.get<Task>(`/tasks/${name}`);
    return { path: `/tasks/${name}/logs`, isTty: task.Spec.ContainerSpec.TTY === true, slots: task.Slot ?? 0 };
  } catch (error) {
    if (!isNotFound(error)) throw error;
    return undefined;
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.status === 404;
}
