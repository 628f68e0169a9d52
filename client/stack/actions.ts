import type { StackActionStatus } from "../../model/stack/api.ts";
import { UnavailableError } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";
import { FailureReporter } from "../service/failure-reporter.ts";
import { printStopWarnings } from "../service/stop-warnings.ts";
import { getTimeoutMs, type ServiceWaitOptions } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";
import { type Progress, type WaitTimer, waitFor } from "../wait.ts";
import { getStackPath, getStackStatus } from "./revisions.ts";
import { checkRoutes } from "./route-checks.ts";
import { listStackServices } from "./services.ts";

export type StackAction = StackActionStatus["Kind"];

export interface StackActionRequest {
  readonly stack: string;
  readonly action: StackAction;
  readonly options: ServiceWaitOptions & { readonly detach?: boolean | undefined };
}

const pastVerbs = { stop: "stopped", start: "started", restart: "restarted" } as const;

/** Has the managers stop, start or restart a stack, prints their progress, and returns the exit code. */
export async function runStackAction(context: ClientContext, request: StackActionRequest): Promise<number> {
  const [{ api, terminal }, { stack, action, options }] = [context, request];
  const services = await listStackServices(api, stack);
  if (services.length === 0) throw new CliError(`nothing found in stack: ${stack}`);
  if (action === "stop") await printStopWarnings(context, services);
  const query = { timeoutMs: `${Math.ceil(getTimeoutMs(options))}`, atOnce: `${options.detach === true}` };
  await api.post(`${getStackPath(stack)}/${action}`, { query });
  const { State, Error: error, Failure, Remaining, Warnings } = await watchAction(context, request);
  for (const warning of Warnings) terminal.warn(`${escapeLine(warning)}\n`);
  if (State === "running") return 0;
  if (State === "succeeded") {
    const names = action === "stop" || options.detach === true ? [] : services.map(({ Spec }) => Spec.Name);
    const exitCode = await checkRoutes(context, request, names);
    if (options.quiet !== true) terminal.printLine(`Stack ${stack} has ${pastVerbs[action]}`);
    return exitCode;
  }
  if (Failure?.TaskID !== undefined) await new FailureReporter(context).printTask(Failure.Service, Failure.TaskID);
  terminal.warn(
    `${escapeLine(`the ${action} of stack ${stack} ${State === "failed" ? "failed" : "was cancelled"}: ${error}`)}\n`,
  );
  if (Remaining.length > 0)
    terminal.warn(`${escapeLine(`services not ${pastVerbs[action]}: ${Remaining.join(", ")}`)}\n`);
  return 1;
}

function watchAction(
  context: ClientContext,
  { stack, action, options }: StackActionRequest,
): Promise<StackActionStatus> {
  let latest: StackActionStatus | undefined;
  const poll = async (timer: WaitTimer): Promise<Progress<StackActionStatus>> => {
    const status = await getStackStatus(context.api, stack).catch((error: unknown) => {
      if (error instanceof UnavailableError) return undefined;
      throw error;
    });
    if (status === undefined) return {};
    // The managers enforce the timeout as long as they are available.
    timer.restart();
    const { Action: current } = status;
    if (current?.Kind !== action || current.StartedAt !== (latest ?? current).StartedAt)
      throw new CliError(`the ${action} of stack ${stack} has ended, because another command has taken over`);
    const steps = current.Steps.slice(latest?.Steps.length);
    for (const line of steps) context.terminal.printLine(line);
    latest = current;
    const isDone = current.State !== "running" || options.detach === true;
    return {
      hasPrinted: steps.length > 0,
      lines: isDone ? [] : current.Progress,
      done: isDone ? { result: current } : undefined,
    };
  };
  const [ms, interruptHint] = [getTimeoutMs(options), `The ${action} continues in the background.`];
  const onExpiry = (): never => {
    throw new CliError(`the managers are unavailable. ${interruptHint}`);
  };
  return waitFor(context, poll, {
    quiet: options.quiet,
    interruptHint,
    timeout: ms > 0 ? { ms, onExpiry } : undefined,
  });
}
