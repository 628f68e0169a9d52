import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { CliError } from "../client/error.ts";
import type { Terminal } from "../client/terminal.ts";
import { decodeText } from "../client/text/encoding.ts";
import { readStdin } from "./read-limited.ts";

/** Reads a line from the terminal without echo, or the first line of piped input. */
export async function readPassword(prompt: string, terminal: Terminal, signal: AbortSignal): Promise<string> {
  if (!process.stdin.isTTY) return (decodeText(await readStdin(), "stdin").split("\n")[0] ?? "").trim();
  terminal.print(prompt);
  // Discard readline's output, which would echo the password.
  const discardedOutput = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lineReader = createInterface({ input: process.stdin, output: discardedOutput, terminal: true });
  const interruptController = new AbortController();
  lineReader.on("SIGINT", () => interruptController.abort());
  try {
    return (await lineReader.question("", { signal: AbortSignal.any([signal, interruptController.signal]) })).trim();
  } catch (error) {
    if (!interruptController.signal.aborted) throw error;
    throw new CliError("Interrupted. No request was sent", 130);
  } finally {
    lineReader.close();
    terminal.print("\n");
  }
}
