import { fstatSync } from "node:fs";
import { CliError } from "../../../client/error.ts";
import { splitShellWords } from "../../../client/text/strings.ts";
import type { RunRequest } from "../../../model/run/run.ts";
import { type Context, command } from "../../command.ts";
import { boolFlag, stringFlag, stringListFlag, uintFlag } from "../../flag.ts";

/** As in `docker run`, this code distinguishes a failure of the CLI or the cluster from a failure of the command. */
export const failureExitCode = 125;

export const run = command({
  usage: "service run [OPTIONS] SERVICE [COMMAND] [ARG...]",
  summary: "Run a one-off command in a new container of a service",
  about:
    "Start a container with the service's image, environment, secrets, mounts and networks, even if the service is stopped or " +
    "crashing. The container receives no traffic, and is removed when the command exits. The exit code is that of the " +
    "command, or 125 if the command could not run or its output may be incomplete.",
  examples: [
    ["skein service run -it shop_web sh", "Open a console"],
    ["skein service run shop_db pg_dump -h db -U postgres shop > shop.sql", "Save a database dump"],
  ],
  flags: {
    cancel: boolFlag("Stop the one-off or release task whose ID is given instead of SERVICE"),
    detach: boolFlag("Run in the background, keep the logs, and print the task ID", "d"),
    entrypoint: stringFlag("Overwrite the entrypoint of the service"),
    env: stringListFlag("Set environment variables", { short: "e" }),
    interactive: boolFlag("Pass standard input to the command", "i"),
    slot: uintFlag("Replica whose volumes are mounted (default: the first replica)"),
    tty: boolFlag("Allocate a pseudo-TTY", "t"),
    user: stringFlag("Username or UID (format: <name|uid>[:<group|gid>])", "u"),
  },
  arguments: { min: 1 },
  stopAtArguments: true,
  run: async (context, values, [name = "", ...rest]) => {
    const args = rest[0] === "--" ? rest.slice(1) : rest;
    const { entrypoint, user, slot, tty = false, interactive = false, detach = false } = values;
    try {
      if (values.cancel === true) return await cancel(context, [name, ...args]);
      if (args[0]?.startsWith("-") === true && args === rest && entrypoint === undefined)
        throw new CliError(
          `${args[0]} is not a command: put options before the service name, or put -- before arguments`,
        );
      if (tty && interactive && !process.stdin.isTTY) throw new CliError("the input device is not a TTY: omit -t");
      if (tty && !detach && !context.terminal.isInteractive)
        throw new CliError("the output is not a terminal, and a TTY would alter it: omit -t");
      if (!interactive && hasRedirectedInput())
        context.terminal.warn(
          "warning: standard input is not passed to the command: add -i, or redirect it from /dev/null\n",
        );
      const id = await create(context, name, {
        Args: args,
        Env: values.env.flatMap((entry) => resolveVariable(context, entry)),
        TTY: tty,
        OpenStdin: interactive,
        Detach: detach,
        ...(entrypoint !== undefined && { Entrypoint: splitShellWords(entrypoint) }),
        ...(user !== undefined && { User: user }),
        ...(slot !== undefined && { Slot: Number(slot) }),
      });
      if (!detach) return await (await import("./attach.ts")).attach(context, id, { tty, interactive });
      context.terminal.printLine(id);
      return 0;
    } catch (error) {
      throw error instanceof CliError ? new CliError(error.message, failureExitCode) : error;
    }
  },
});

/** Does not read the input, because it may belong to a surrounding shell loop. */
function hasRedirectedInput(): boolean {
  const input = fstatSync(0);
  return input.isFIFO() || (input.isFile() && input.size > 0);
}

async function create({ api }: Context, service: string, body: RunRequest): Promise<string> {
  return (await api.post(`/skein/v1/services/${encodeURIComponent(service)}/run`, { body })).ID;
}

async function cancel({ api, terminal }: Context, ids: readonly string[]): Promise<number> {
  for (const id of ids) {
    await api.delete(`/skein/v1/runs/${encodeURIComponent(id)}`);
    terminal.printLine(id);
  }
  return 0;
}

/** As in `docker run`, a name without a value takes the value from the client's environment, if it is set there. */
export function resolveVariable({ environment }: Context, entry: string): readonly string[] {
  if (entry.includes("=")) return [entry];
  return environment[entry] === undefined ? [] : [`${entry}=${environment[entry]}`];
}
