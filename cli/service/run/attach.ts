import { once } from "node:events";
import { addAbortSignal, type Duplex } from "node:stream";
import { getErrorMessage } from "../../../base/error.ts";
import { CliError } from "../../../client/error.ts";
import { createFrameDecoder, decodeEvent, encodeFrame, encodeMessage } from "../../../model/shared/run-protocol.ts";
import type { Context } from "../../command.ts";
import { openTunnel } from "../../port-forward/tunnel.ts";

interface AttachOptions {
  readonly tty: boolean;
  readonly interactive: boolean;
}

/** Connects the standard streams to a one-off task, and returns the exit code of its command. */
export async function attach(context: Context, id: string, options: AttachOptions): Promise<number> {
  const { api, signal } = context;
  const tunnel = addAbortSignal(signal, await openTunnel(api, `/skein/v1/runs/${id}/attach`, signal));
  using cleanup = new DisposableStack();
  cleanup.defer(() => tunnel.destroy());
  // Other commands exit with 0 if their reader closes the pipe. Here, that would report a truncated dump as complete.
  for (const stream of [process.stdout, process.stderr]) stream.prependListener("error", exitAfterWriteError);
  try {
    return await copyOutput(context, tunnel, () => connectInput(tunnel, options, cleanup));
  } catch (error) {
    if (error instanceof CliError || signal.aborted) throw error;
    const cause = `lost the connection to task ${id} (${getErrorMessage(error)})`;
    throw new CliError(`${cause}: the output may be incomplete, and the command is stopped within a minute`);
  }
}

export function exitAfterWriteError(error: NodeJS.ErrnoException): never {
  if (error.code === "EPIPE") process.exit(141); // The exit code of a process that SIGPIPE has killed.
  process.stderr.write(`failed to write the output: ${error.message}\n`);
  process.exit(125);
}

async function copyOutput({ terminal }: Context, tunnel: Duplex, onAttached: () => void): Promise<number> {
  const decoder = createFrameDecoder();
  let lastReason: string | undefined;
  // The cast is safe because no encoding is set.
  for await (const chunk of tunnel as AsyncIterable<Buffer>) {
    for (const { stream, payload } of decoder.push(chunk)) {
      if (stream !== "system") {
        if (!process[stream].write(payload)) await once(process[stream], "drain");
        continue;
      }
      const { ExitCode, Error: failure, IsAttached, Waiting = lastReason } = decodeEvent(payload);
      if (ExitCode !== undefined) return ExitCode;
      if (failure !== undefined) throw new CliError(failure);
      if (IsAttached === true) onAttached();
      if (Waiting !== lastReason) terminal.warn(`Waiting: ${Waiting}\n`);
      lastReason = Waiting;
    }
  }
  throw new Error("the manager closed it");
}

function connectInput(tunnel: Duplex, { tty, interactive }: AttachOptions, cleanup: DisposableStack): void {
  const { stdout } = process;
  if (tty) {
    const resize = (): void => void tunnel.write(encodeMessage({ Height: stdout.rows, Width: stdout.columns }));
    resize();
    stdout.on("resize", resize);
    cleanup.defer(() => stdout.off("resize", resize));
  }
  if (!interactive) return;
  const { stdin } = process;
  cleanup.defer(() => stdin.destroy());
  if (tty) {
    stdin.setRawMode(true);
    cleanup.defer(() => stdin.setRawMode(false));
  }
  tunnel.on("drain", () => stdin.resume());
  stdin
    .on("data", (chunk: Buffer) => tunnel.write(encodeFrame("stdin", chunk)) || stdin.pause())
    .on("end", () => tunnel.write(encodeFrame("stdin", new Uint8Array())))
    .on("error", (error) => tunnel.destroy(new CliError(`failed to read the input: ${error.message}`)));
}
