import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { CliFailure } from "./failure.ts";
import { readStdin } from "./read-whole.ts";
import type { Terminal } from "./terminal.ts";

/** Reads a line from the terminal without echo, or the first line of piped input. */
export async function readPassword(prompt: string, terminal: Terminal, signal: AbortSignal): Promise<string> {
  if (!process.stdin.isTTY) return ((await readStdin()).toString("utf8").split("\n")[0] ?? "").trim();
  terminal.print(prompt);
  // Discard readline's output, which would echo the password.
  const unseen = new Writable({ write: (_chunk, _encoding, done) => done() });
  const typing = createInterface({ input: process.stdin, output: unseen, terminal: true });
  const interrupted = new AbortController();
  typing.on("SIGINT", () => interrupted.abort());
  try {
    return (await typing.question("", { signal: AbortSignal.any([signal, interrupted.signal]) })).trim();
  } catch (error) {
    if (!interrupted.signal.aborted) throw error;
    throw new CliFailure("Interrupted. No request was sent", 130);
  } finally {
    typing.close();
    terminal.print("\n");
  }
}
