import { listCommands } from "../../cli/commands.ts";
import { run } from "../../cli/run.ts";
import { parseFlags } from "../../daemon/flags.ts";

/**
 * Returns the --help output of every `skein` command and command group. The key is the command name, such as "service
 * ls". The key of the top-level help is "".
 */
export async function readCliHelp(): Promise<ReadonlyMap<string, string>> {
  const names = listCommands().map(({ words }) => words.join(" "));
  const helpTexts = new Map<string, string>();
  for (const name of ["", ...names]) {
    const context = {
      terminal: { print: (text: string) => helpTexts.set(name, text) },
      environment: {},
      signal: new AbortController().signal,
      connect: () => undefined,
    };
    // The cast is safe because --help uses no other part of the context.
    const code = await run(name === "" ? ["help"] : [...name.split(" "), "--help"], context as never);
    if (code !== 0) throw new Error(`skein ${name} --help exited with code ${code}`);
  }
  return helpTexts;
}

/** Returns the output of `skeind --help`. */
export function readDaemonHelp(): string {
  const parsed = parseFlags(["--help"], {});
  if (!("text" in parsed)) throw new Error("skeind --help returned no help text");
  return parsed.text;
}
