import { CliError } from "../client/error.ts";
import type { Context } from "./command.ts";

/** Runs `act` for each name in order and prints the result. Reports every error, and returns 1 if any call failed. */
export async function forEachName(
  { terminal }: Context,
  names: readonly string[],
  action: (name: string) => Promise<string>,
): Promise<number> {
  let exitCode = 0;
  for (const name of names) {
    try {
      terminal.printLine(await action(name));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      terminal.warn(`${error.message}\n`);
      exitCode = 1;
    }
  }
  return exitCode;
}

/** Removes each named object and prints its name. All `rm` commands behave this way. */
export function removeEach(
  context: Context,
  names: readonly string[],
  remove: (name: string) => Promise<unknown>,
): Promise<number> {
  return forEachName(context, names, async (name) => {
    await remove(name);
    return name;
  });
}
