import { ignoreNotFound } from "../../client/api/api.ts";
import { encodeFilters } from "../../client/api/filters.ts";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import type { Service, Task } from "../../model/api/responses.ts";
import { type Context, command } from "../command.ts";
import { boolFlag, stringFlag, stringListFlag } from "../flag.ts";
import { failureExitCode, resolveVariable } from "../service/run/command.ts";
import { runExec } from "./session.ts";

export const exec = command({
  usage: "exec [OPTIONS] SERVICE [COMMAND] [ARG...]",
  summary: "Run a command in a running task of a service",
  about:
    "Run a command, by default sh, in the service's primary or its first running replica, on any node. Write SERVICE.2 to select a replica. " +
    "As with 'docker compose exec', the command gets standard input, and a TTY if you use a terminal. The exit code is that of the " +
    "command, or 125 if the command could not run or the connection was lost.",
  examples: [
    ["skein exec shop_web", "Open a shell"],
    ["skein exec shop_db psql -U postgres shop < fix.sql", "Run a local SQL file in the database"],
  ],
  next: "run 'skein service run' for a service that is stopped or crashing",
  flags: {
    env: stringListFlag("Set environment variables", { short: "e" }),
    interactive: boolFlag("Pass standard input to the command (default true)", "i"),
    "no-tty": boolFlag("Do not allocate a pseudo-TTY", "T"),
    tty: boolFlag("Require a pseudo-TTY", "t"),
    user: stringFlag("Username or UID (format: <name|uid>[:<group|gid>])", "u"),
    workdir: stringFlag("Working directory inside the container", "w"),
  },
  arguments: { min: 1 },
  stopAtArguments: true,
  run: async (context, values, [name = "", ...rest]) => {
    const args = rest[0] === "--" ? rest.slice(1) : rest;
    const hasTerminal = process.stdin.isTTY === true && context.terminal.isInteractive;
    try {
      if (args[0]?.startsWith("-") === true)
        throw new CliError(`${args[0]} is not a command: put options before the service name`);
      if (values.tty === true && !hasTerminal)
        throw new CliError("the input or output is not a terminal, and a TTY would alter it: omit -t");
      return await runExec(context, await findContainer(context, name), {
        Cmd: args.length > 0 ? args : ["sh"],
        Env: values.env.flatMap((entry) => resolveVariable(context, entry)),
        Tty: hasTerminal && values.tty !== false && values["no-tty"] !== true,
        AttachStdin: values.interactive !== false,
        User: values.user ?? "",
        WorkingDir: values.workdir ?? "",
      });
    } catch (error) {
      throw error instanceof CliError ? new CliError(error.message, failureExitCode) : error;
    }
  },
});

async function findContainer({ api, terminal }: Context, name: string): Promise<string> {
  const getService = (key: string): Promise<Service | undefined> =>
    ignoreNotFound(api.get<Service>(`/services/${encodeURIComponent(key)}`));
  const named = await getService(name);
  const [, prefix, slot] = (named === undefined ? /^(.+)\.(\d+)$/.exec(name) : undefined) ?? [];
  const service = prefix === undefined ? named : await getService(prefix);
  if (service === undefined)
    throw new CliError(`no such service: ${name}. To list the services, run: skein service ls`);
  const { Name } = service.Spec;
  const filters = encodeFilters([], { service: [service.ID] });
  const getRank = ({ Status }: Task): number => Number(Status.Checks?.Primary?.Passing !== true);
  const [task, other] = (await api.get<readonly Task[]>("/tasks", { filters }))
    .filter((each) => isRunningReplica(each) && (slot === undefined || each.Slot === Number(slot)))
    .sort((left, right) => getRank(left) - getRank(right) || (left.Slot ?? 0) - (right.Slot ?? 0));
  if (task === undefined)
    throw new CliError(
      `${name} has no running task: find the cause with 'skein service explain ${Name}', or start a new container with 'skein service run ${Name}'`,
    );
  if (other !== undefined && terminal.isStderrInteractive)
    terminal.warn(`${escapeLine(`Using task ${Name}.${task.Slot || task.NodeID}`)}\n`);
  return task.Status.ContainerStatus?.ContainerID ?? "";
}

/** Includes a task that is not healthy yet, because that is often the reason for the command. */
function isRunningReplica({ Role, DesiredState, Status }: Task): boolean {
  const isWanted = DesiredState === "running" || DesiredState === "complete";
  return (
    Role !== "run" &&
    Role !== "release" &&
    isWanted &&
    (Status.ContainerStatus?.PID ?? 0) > 0 &&
    (Status.State === "running" || Status.State === "starting")
  );
}
