import { once } from "node:events";
import { addAbortSignal, type Duplex } from "node:stream";
import { getErrorMessage } from "../../base/error.ts";
import { CliError } from "../../client/error.ts";
import { createFrameDecoder } from "../../model/shared/run-protocol.ts";
import type { Context } from "../command.ts";
import { openTunnel } from "../port-forward/tunnel.ts";
import { exitAfterWriteError } from "../service/run/attach.ts";

interface ExecConfig {
  readonly Cmd: readonly string[];
  readonly Env: readonly string[];
  readonly Tty: boolean;
  readonly AttachStdin: boolean;
  readonly User: string;
  readonly WorkingDir: string;
}

/** Runs a command through Docker's exec API, connected to the standard streams. Returns its exit code. */
export async function runExec(context: Context, container: string, config: ExecConfig): Promise<number> {
  const { api, signal } = context;
  const { Tty } = config;
  const body = { ...config, AttachStdout: true, AttachStderr: true };
  const { Id } = await api.post<{ Id: string }>(`/containers/${container}/exec`, { body });
  const tunnel = addAbortSignal(signal, await openTunnel(api, `/exec/${Id}/start`, signal, { Detach: false, Tty }));
  try {
    using cleanup = new DisposableStack();
    cleanup.defer(() => tunnel.destroy());
    for (const stream of [process.stdout, process.stderr]) {
      stream.prependListener("error", exitAfterWriteError);
      cleanup.defer(() => stream.off("error", exitAfterWriteError));
    }
    if (Tty) followSize(context, Id, cleanup);
    if (config.AttachStdin) connectInput(tunnel, Tty, cleanup);
    await copyOutput(tunnel, Tty);
  } catch (error) {
    if (error instanceof CliError || signal.aborted) throw error;
    // A command that exits without reading all input resets the connection. Its exit code is still valid.
    const hasUnreadInput = !Tty && process.stdin.readableDidRead && !tunnel.writableFinished;
    if (!hasUnreadInput) throw createLostError(getErrorMessage(error));
    context.terminal.warn("warning: the command has not read all input, so the end of its output may be missing\n");
  }
  // The engine stores the exit code before it closes the connection.
  const { Running, ExitCode } = await api.get<{ Running: boolean; ExitCode: number | null }>(`/exec/${Id}/json`);
  if (Running || ExitCode === null) throw createLostError("it was closed before the command exited");
  return ExitCode;
}

function createLostError(cause: string): CliError {
  return new CliError(
    `lost the connection to the task (${cause}): the output may be incomplete, and the command may still be running`,
  );
}

async function copyOutput(tunnel: Duplex, isTty: boolean): Promise<void> {
  const decoder = createFrameDecoder();
  // The cast is safe because no encoding is set.
  for await (const chunk of tunnel as AsyncIterable<Buffer>)
    for (const { stream, payload } of isTty ? [{ stream: "stdout", payload: chunk }] : decoder.push(chunk)) {
      const output = stream === "stdout" ? process.stdout : process.stderr;
      if (!output.write(payload)) await once(output, "drain");
    }
}

function connectInput(tunnel: Duplex, isTty: boolean, cleanup: DisposableStack): void {
  const { stdin } = process;
  cleanup.defer(() => stdin.destroy());
  if (isTty) {
    stdin.setRawMode(true);
    cleanup.defer(() => stdin.setRawMode(false));
  }
  stdin.on("error", (error) => tunnel.destroy(new CliError(`failed to read the input: ${error.message}`))).pipe(tunnel);
}

function followSize({ api }: Context, id: string, cleanup: DisposableStack): void {
  const { stdout } = process;
  // The request fails if the command has already exited.
  const resize = (): void =>
    void api
      .post(`/exec/${id}/resize`, { query: { h: `${stdout.rows}`, w: `${stdout.columns}` } })
      .catch(() => undefined);
  resize();
  stdout.on("resize", resize);
  cleanup.defer(() => stdout.off("resize", resize));
}
