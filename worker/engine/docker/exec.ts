import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { request } from "node:http";
import type { Socket } from "node:net";
import { nanosPerMs } from "../../../base/clock.ts";
import { EngineError } from "../../../base/docker/error.ts";
import { LogFrameDecoder } from "../../../base/docker/log-frames.ts";
import { type DockerHttp, toUnavailableError } from "../../../base/io/docker-client.ts";
import { wait } from "../../../base/io/wait.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { ExecRequest, ExecResult } from "../engine.ts";
import type { InspectResponse } from "./responses.ts";

/**
 * A shell wrapper that prevents lost output. Two seconds after an exec process exits, the engine discards any output
 * that the client has not read yet, and does not report the loss. To delay the exit, the wrapper prints a marker after
 * the command's output. It then waits until the client has received the marker and closed standard input.
 */
const execWrapperScript = 'sh -c "$1" </dev/null; code=$?; printf %s "$2"; read -r _; exit $code';
/** Counts the input that the command has left. The client cannot, because the engine buffers the input. */
const inputWrapperScript = 'sh -c "$1" || exit; printf "%s%s" "$2" "$({ tr -d "\\000" | wc -c; } 2>/dev/null)"';
const errorPattern = /\b(error|fatal|failed)\b|: not found|command not found/i;
/** A summary such as mongorestore's "0 document(s) failed to restore". */
const zeroFailuresPattern = /(^|[.,;:] )0 (\w+(s|\(s\)) )?(failed|error\(s\))|\bfailed[:=] ?0(?=[,;)]|\.?\s*$)/gi;
/** The MongoDB tools print the name of each collection, such as "jobs.failed". */
const collectionPattern = /\b(restoring|dumping|writing|metadata for|collection) `?[\w-]+\.\S+/g;
const maxMessageBytes = 2_000;
const exitPollMs = 20;

interface ExecInspection {
  readonly Running: boolean;
  readonly ExitCode: number | null;
  readonly Pid: number;
}

interface Connection {
  readonly http: DockerHttp;
  readonly socketPath: string;
}

const defaultHealthTimeoutMs = 30_000;

/** See `Engine.passesHealthCheck`. */
export async function runHealthCheck(connection: Connection, id: string, signal: AbortSignal): Promise<boolean> {
  const { Config } = (await connection.http.call({ path: `/containers/${id}/json`, signal })) as InspectResponse;
  const [form, ...test] = Config.Healthcheck?.Test ?? [];
  if (form !== "CMD" && form !== "CMD-SHELL") return false;
  const shell = Config.Shell?.length ? Config.Shell : ["/bin/sh", "-c"];
  const timeoutMs = Math.ceil((Config.Healthcheck?.Timeout ?? 0) / nanosPerMs) || defaultHealthTimeoutMs;
  const { exitCode } = await withTimeout(timeoutMs, signal, (limit) =>
    execInContainer(connection, id, { command: "", args: form === "CMD" ? test : [...shell, ...test], signal: limit }),
  );
  return exitCode === 0;
}

/** See `Engine.exec`. */
export async function execInContainer(
  { http, socketPath }: Connection,
  containerId: string,
  { command, args, input, onOutput, onStart, signal }: ExecRequest,
): Promise<ExecResult> {
  const endMarker = Buffer.from(onOutput === undefined ? "" : randomUUID());
  const countMarker = randomUUID();
  const getShellArguments = (): readonly string[] => {
    if (onOutput !== undefined) return [execWrapperScript, "sh", command, `${endMarker}`];
    return input === undefined ? [command] : [inputWrapperScript, "sh", command, countMarker];
  };
  const body = {
    Cmd: args ?? ["sh", "-c", ...getShellArguments()],
    AttachStdin: input !== undefined || onOutput !== undefined,
    AttachStdout: true,
    AttachStderr: true,
  };
  const { Id } = (await http.call({ method: "POST", path: `/containers/${containerId}/exec`, body, signal })) as {
    readonly Id: string;
  };
  const inspect = async (): Promise<ExecInspection> =>
    (await http.call({ path: `/exec/${Id}/json` })) as ExecInspection;
  const socket = await startExec(socketPath, `/v1.${await http.minorVersion()}/exec/${Id}/start`, signal);
  const abort = (): void => void socket.destroy(signal.reason);
  signal.addEventListener("abort", abort, { once: true });
  try {
    signal.throwIfAborted();
    input?.pipe(socket);
    // The engine upgrades the connection before it starts the process, and reports a failed start as output.
    while (onStart !== undefined && socket.readable && socket.readableLength === 0 && isStarting(await inspect()))
      await wait(exitPollMs, signal);
    onStart?.();
    const { messages, errorLine, isComplete } = await readOutput(socket, endMarker, onOutput);
    let status = await inspect();
    for (; status.Running || status.ExitCode === null; status = await inspect()) await wait(exitPollMs, signal);
    if (status.ExitCode === 0 && !isComplete)
      throw new EngineError("away", "the engine truncated the command's output");
    const [countText = "", count] = new RegExp(`${countMarker} *(\\d*)`).exec(messages) ?? [];
    const unreadBytes = Number(count ?? 0);
    return {
      exitCode: status.ExitCode,
      messages: messages.replace(countText, "").trim(),
      ...(errorLine !== undefined && { errorLine }),
      ...(unreadBytes > 0 && { unreadBytes }),
    };
  } catch (error) {
    // Kill the command. Ignore errors from this step, because the process may already have exited, and the original
    // error is more useful.
    await inspect()
      .then((status) => killExec(status, containerId))
      .catch(() => undefined);
    throw error;
  } finally {
    signal.removeEventListener("abort", abort);
    input?.unpipe(socket);
    socket.destroy();
  }
}

function isStarting({ Pid, ExitCode }: ExecInspection): boolean {
  return Pid === 0 && ExitCode === null;
}

async function readOutput(
  socket: Socket,
  endMarker: Buffer,
  onOutput: ExecRequest["onOutput"],
): Promise<{ readonly messages: string; readonly errorLine: string | undefined; readonly isComplete: boolean }> {
  const frames = new LogFrameDecoder({
    createError: () => new EngineError("refused", "the engine sent an invalid exec stream"),
  });
  let messages = Buffer.alloc(0);
  let errorLine: string | undefined;
  /** A command such as pg_dump writes one line of standard error in several parts. */
  let partialLine = "";
  /** The last bytes of the output. They are not passed on yet, because they may be part of the end marker. */
  let tail = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      for (const { stream, payload } of frames.push(chunk as Buffer)) {
        if (stream !== "stdout" && errorLine === undefined) {
          const text = partialLine + Buffer.from(payload).toString();
          const end = text.lastIndexOf("\n") + 1;
          errorLine = findErrorLine(text.slice(0, end));
          partialLine = text.slice(end, end + maxMessageBytes);
        }
        if (stream !== "stdout" || onOutput === undefined) {
          messages = Buffer.concat([messages, payload]).subarray(-maxMessageBytes);
          continue;
        }
        const bytes = Buffer.concat([tail, payload]);
        tail = bytes.subarray(-endMarker.length);
        if (bytes.length > tail.length) await onOutput(bytes.subarray(0, -endMarker.length));
        if (tail.equals(endMarker)) socket.end();
      }
    }
  } catch (error) {
    // The engine resets the connection if the command exits before reading all its input. Ignore that error, and rely
    // on the exit code.
    const { code } = error as NodeJS.ErrnoException;
    if (onOutput !== undefined || (code !== "EPIPE" && code !== "ECONNRESET")) throw error;
  }
  errorLine ??= findErrorLine(partialLine);
  return { messages: messages.toString().trim(), errorLine, isComplete: tail.equals(endMarker) };
}

function findErrorLine(text: string): string | undefined {
  const isError = (line: string): boolean =>
    errorPattern.test(line.replace(zeroFailuresPattern, " ").replace(collectionPattern, " "));
  return text
    .split(/[\r\n]/)
    .find(isError)
    ?.slice(0, 300);
}

function startExec(socketPath: string, path: string, signal: AbortSignal): Promise<Socket> {
  const headers = { Host: "docker", "Content-Type": "application/json", Connection: "Upgrade", Upgrade: "tcp" };
  return new Promise((resolve, reject) => {
    request({ socketPath, method: "POST", path, headers, agent: false, signal })
      .on("upgrade", (_, socket, head) => {
        socket.on("error", () => undefined); // Socket errors are handled in `readOutput`.
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
      })
      .on("response", (response) => {
        response.destroy();
        reject(new EngineError("refused", `the engine did not start the command (status ${response.statusCode})`));
      })
      .on("error", (error) => reject(toUnavailableError(error)))
      .end("{}");
  });
}

/**
 * Kills an exec process and its children directly, because the Engine API cannot stop them. They can be killed
 * together, because the container runtime starts each exec process in a new process group.
 */
async function killExec({ Running, Pid }: ExecInspection, containerId: string): Promise<void> {
  if (!Running || Pid <= 1) return;
  // Check that the PID belongs to the container. If skeind and the engine are in different PID namespaces, the PID
  // could refer to an unrelated process.
  if ((await readFile(`/proc/${Pid}/cgroup`, "utf8")).includes(containerId)) process.kill(-Pid, "SIGKILL");
}
