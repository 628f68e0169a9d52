import { postServiceAction } from "../../../client/service/action.ts";
import type { WaitTarget } from "../../../client/service/rollout.ts";
import { printStopWarnings } from "../../../client/service/stop-warnings.ts";
import { type ServiceWaitOptions, waitForServices } from "../../../client/service/wait.ts";
import type { Service } from "../../../model/api/responses.ts";
import { type Context, command } from "../../command.ts";
import { forEachName } from "../../for-each-name.ts";
import { waitFlags } from "../spec/flags.ts";

export const stop = command({
  usage: "service stop [OPTIONS] SERVICE [SERVICE...]",
  summary: "Stop one or more services without removing them",
  about:
    "Stop all tasks of one or more services and wait for them to exit. The spec and replica count are kept. For example, 'service ls' " +
    "shows 0/3, and the service gets the label skein.stopped=true. Logs remain available until the service is started again.",
  examples: [
    ["skein service stop web", "Stop a service and wait for its tasks to exit"],
    ["docker service update --label-add skein.stopped=true web", "Stop a service with the docker CLI"],
  ],
  next: "run 'skein service start NAME' to start the service again",
  flags: waitFlags,
  arguments: { min: 1 },
  run: (context, values, names) => runActionOnServices(context, values, { verb: "stop", names }),
});

export const start = command({
  usage: "service start [OPTIONS] SERVICE [SERVICE...]",
  summary: "Start one or more stopped services",
  about: "Start one or more stopped services with their previous replica count, and wait until the tasks are running.",
  examples: [
    ["skein service start web", "Start a service and wait for its tasks"],
    ["docker service update --label-rm skein.stopped web", "Start a service with the docker CLI"],
  ],
  next: "run 'skein service ps NAME' to see where the tasks are running",
  flags: waitFlags,
  arguments: { min: 1 },
  run: (context, values, names) => runActionOnServices(context, values, { verb: "start", names }),
});

export const restart = command({
  usage: "service restart [OPTIONS] SERVICE [SERVICE...]",
  summary: "Perform a rolling restart of one or more services",
  about:
    "Replace every task without changing the spec, following the service's update settings. This is equivalent to " +
    "'service update --force'. The command waits until the new tasks are running and stable.",
  examples: [
    ["skein service restart web", "Perform a rolling restart"],
    [
      "skein service update --update-order start-first web",
      "On future restarts, start new tasks before stopping old tasks",
    ],
  ],
  next: "run 'skein service ps NAME' to list the old and new tasks",
  flags: waitFlags,
  arguments: { min: 1 },
  run: (context, values, names) => runActionOnServices(context, values, { verb: "restart", names }),
});

interface ServiceAction {
  readonly verb: "stop" | "start" | "restart";
  readonly names: readonly string[];
}

async function runActionOnServices(
  context: Context,
  values: ServiceWaitOptions & { readonly detach?: boolean | undefined },
  { verb, names }: ServiceAction,
): Promise<number> {
  const waitTargets: WaitTarget[] = [];
  const stopped: Service[] = [];
  const exitCode = await forEachName(context, names, async (name) => {
    const service = await context.api.get<Service>(`/services/${encodeURIComponent(name)}`);
    await postServiceAction(context, service, verb);
    if (verb === "stop") stopped.push(service);
    waitTargets.push({
      id: service.ID,
      previousUpdateStartTime: service.UpdateStatus?.StartedAt,
      ignoresReleaseAndCanary: true,
    });
    return name;
  });
  if (stopped.length > 0) await printStopWarnings(context, stopped);
  if (exitCode !== 0 || values.detach === true) return exitCode;
  return waitForServices(context, waitTargets, values);
}
