import { once } from "node:events";
import { Duplex, PassThrough } from "node:stream";
import { getErrorMessage } from "../../../../base/error.ts";
import { wait } from "../../../../base/io/wait.ts";
import { count, objectSchema, readDocument } from "../../../../model/parse/schema.ts";
import { runLeaseMs } from "../../../../model/run/run.ts";
import { badRequest, SkeinError } from "../../../../model/shared/error.ts";
import {
  createFrameDecoder,
  encodeFrame,
  encodeMessage,
  type RunEvent,
  type TerminalSize,
} from "../../../../model/shared/run-protocol.ts";
import { isAssigned, isTerminal } from "../../../../model/task/task.ts";
import { type ApiResponse, bufferResponse, type Call, empty, readBody } from "../../../api/call.ts";
import { createEngine } from "../../../api/engine/engine.ts";
import { toInternalCall } from "../../../api/forwarding/internal-call.ts";
import type { LocalContext } from "../../../api/local-route.ts";
import { RunContainer } from "./container.ts";
import type { RunStatus } from "./routes.ts";

type Step = "open" | "renew" | "start" | "remove";

const fastPollMs = 100;
const slowPollMs = 1_000;
/** A script must not hang forever if no node can run the task. */
const placementTimeoutMs = 60_000;
const stoppedError = "the task was stopped by a cancellation, a drain, a move, a restore or the service's removal";

const terminalSize = objectSchema<TerminalSize>({ Height: count, Width: count }, { defaults: { Height: 0, Width: 0 } });

/** Connects a client to a one-off task. See `model/shared/run-protocol.ts` for the format of the connection. */
export async function attach(context: LocalContext, call: Call): Promise<ApiResponse> {
  const path = `/skein/v1/runs/${encodeURIComponent(call.params["id"] ?? "")}/session`;
  const send = (step: Step, signal: AbortSignal) =>
    bufferResponse(context.cluster(toInternalCall({ ...call, signal }, "POST", `${path}?step=${step}`)));
  const response = await send("open", call.signal);
  if (response.status !== 200) return response;
  if (call.isUpgrade !== true) throw badRequest('this route requires the header "Upgrade: tcp"');
  const session = new RunSession(context, send, parseStatus(response.body));
  void session.serve(call.signal);
  return { ...empty(101), tunnel: session.tunnel };
}

function parseStatus(body: Buffer): RunStatus {
  return JSON.parse(body.toString("utf8")) as RunStatus; // The cast is safe because the leader wrote the response.
}

type Send = (step: Step, signal: AbortSignal) => ReturnType<typeof bufferResponse>;

class RunSession {
  readonly #input = new PassThrough();
  readonly #output = new PassThrough();
  readonly tunnel = Duplex.from({ writable: this.#input, readable: this.#output });
  readonly #context: LocalContext;
  readonly #send: Send;
  /** Its reason is the error for the client. */
  readonly #ended = new AbortController();
  #status: RunStatus;
  #container: RunContainer | undefined;
  #connection: Duplex | undefined;
  /** A terminal size that has not been applied yet, because the engine resizes only running containers. */
  #size: TerminalSize | undefined;
  #hasOutputEnded = false;

  constructor(context: LocalContext, send: Send, status: RunStatus) {
    this.#context = context;
    this.#send = send;
    this.#status = status;
    for (const stream of [this.#input, this.#output, this.tunnel]) stream.on("error", (error) => this.#fail(error));
  }

  /** Never rejects. */
  async serve(clientSignal: AbortSignal): Promise<void> {
    const { signal } = this.#ended;
    const disconnect = (): void => void this.tunnel.destroy(new Error("the client disconnected"));
    if (clientSignal.aborted) disconnect();
    clientSignal.addEventListener("abort", disconnect);
    for (const work of [this.#watch(), this.#copyInput()]) work.catch((error: unknown) => this.#fail(error));
    const interruption = once(signal, "abort").then(() => Promise.reject(signal.reason));
    const result = await Promise.race([this.#run(), interruption]).then(
      (ExitCode): RunEvent => ({ ExitCode }),
      (error: unknown): RunEvent => ({ Error: getErrorMessage(error) }),
    );
    this.#fail(new Error("the session has ended"));
    this.#output.end(encodeMessage(result));
    // Ignore errors, because the task is also removed when its lease expires.
    await this.#send("remove", AbortSignal.timeout(runLeaseMs)).catch(() => undefined);
    // Closing the connection ends the command's input. Keep it open until the container has stopped, so that the command
    // cannot mistake partial input for complete input.
    const connection = this.#connection;
    if (connection === undefined) return;
    if (!this.#hasOutputEnded && !connection.destroyed)
      await once(connection.resume(), "end", { signal: AbortSignal.timeout(runLeaseMs) }).catch(() => undefined);
    connection.destroy();
  }

  #fail(error: unknown): void {
    this.#ended.abort(error);
  }

  /** Returns the exit code. */
  async #run(): Promise<number> {
    const { signal } = this.#ended;
    const { nodeId, status } = await this.#waitForTask(
      (task) => task.status.state === "ready" && task.status.containerId !== undefined,
    );
    if (nodeId === undefined || status.state !== "ready") throw this.#describeFailure();
    const engine = createEngine(() => this.#context.node.connectToEngine(nodeId));
    const container = new RunContainer(engine, status.containerId ?? "", signal);
    this.#connection = await container.attach(this.#status.hasStdin);
    this.#container = container;
    await this.#advance("start");
    this.#notify({ IsAttached: true });
    await this.#copyAllOutput(container, this.#connection);
    const { state, exitCode = 0 } = (await this.#waitForTask(() => false)).status;
    if (state === "complete" || (state === "failed" && exitCode > 0)) return exitCode;
    throw this.#describeFailure();
  }

  #describeFailure(): Error {
    const { state, error, message } = this.#status.task.status;
    return new Error(state === "failed" || state === "rejected" ? (error ?? message) : stoppedError);
  }

  /** Also returns if the task terminates. */
  async #waitForTask(matches: (task: RunStatus["task"]) => boolean): Promise<RunStatus["task"]> {
    while (!isTerminal(this.#status.task) && !matches(this.#status.task))
      await wait(fastPollMs / 4, this.#ended.signal);
    return this.#status.task;
  }

  /** Throws unless the command has exited, and the client has been sent all of its output. */
  async #copyAllOutput(container: RunContainer, connection: Duplex): Promise<void> {
    const { nodeName } = this.#status;
    const throwLost = (error: unknown): never => {
      const cause = `lost the connection to the container on node ${nodeName} (${getErrorMessage(error)})`;
      throw new Error(`${cause}: the output may be incomplete, and the command is being stopped`);
    };
    const output = { bytes: await this.#copyOutput(connection).catch(throwLost), endedAt: performance.now() };
    this.#hasOutputEnded = true;
    if (this.#status.task.desiredState === "remove") throw new Error(stoppedError);
    const { isRunning, startError, finishedAt } = await container.inspect().catch(throwLost);
    if (startError !== "") throw new Error(`failed to start the command: ${startError}`);
    if (isRunning) throwLost("Docker Engine closed it");
    if (await container.hasFlushed(output, finishedAt).catch(throwLost)) return;
    throw new Error(
      "the output may be incomplete, because it was read too slowly when the command exited: redirect it to a file, or use a faster connection",
    );
  }

  /** Returns the number of bytes. */
  async #copyOutput(connection: Duplex): Promise<number> {
    const { signal } = this.#ended;
    const decoder = this.#status.hasTty ? undefined : createFrameDecoder();
    let [receivedBytes, framedBytes] = [0, 0];
    // The cast is safe because no encoding is set.
    for await (const chunk of connection.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      signal.throwIfAborted();
      receivedBytes += chunk.length;
      for (const { stream, payload } of decoder?.push(chunk) ?? [{ stream: "stdout" as const, payload: chunk }]) {
        const frame = encodeFrame(stream === "stdout" ? stream : "stderr", payload);
        framedBytes += frame.length;
        if (!this.#output.write(frame)) await once(this.#output, "drain", { signal });
      }
    }
    if (decoder !== undefined && framedBytes !== receivedBytes) throw new Error("the last frame is incomplete");
    return receivedBytes;
  }

  async #copyInput(): Promise<void> {
    const decoder = createFrameDecoder();
    // The cast is safe because no encoding is set.
    for await (const chunk of this.#input as AsyncIterable<Buffer>) {
      for (const { stream, payload } of decoder.push(chunk)) {
        if (stream !== "system") await this.#writeInput(payload);
        else this.#size = readDocument(terminalSize, JSON.parse(Buffer.from(payload).toString("utf8")));
      }
      await this.#resize();
    }
    throw new Error("the client disconnected");
  }

  async #writeInput(payload: Uint8Array): Promise<void> {
    const connection = this.#connection;
    if (connection === undefined || !this.#status.hasStdin) throw new Error("the task does not accept input");
    if (this.#hasOutputEnded || this.#ended.signal.aborted || !connection.writable) return;
    // The engine closes a terminal's output when its input ends. A terminal's input ends with Ctrl-D instead.
    if (payload.length > 0) await new Promise((resolve) => connection.write(payload, resolve));
    else if (!this.#status.hasTty) connection.end();
  }

  async #resize(): Promise<void> {
    const size = this.#size;
    if (size === undefined || this.#status.task.status.state !== "running") return;
    this.#size = undefined;
    await this.#container?.resize(size).catch(() => undefined); // The command may just have exited.
  }

  /** Polls the task, which also renews its lease, until the session ends. Throws if the task cannot finish. */
  async #watch(): Promise<never> {
    const startedAt = performance.now();
    for (;;) {
      await this.#advance("renew");
      const { task, isNodeDown, nodeName, blocker } = this.#status;
      const { state, error } = task.status;
      if (!isAssigned(task) && performance.now() - startedAt > placementTimeoutMs)
        throw new Error(`no node can run the task: ${error ?? state}`);
      if (isNodeDown && isAssigned(task) && !isTerminal(task))
        throw new Error(`node ${nodeName} is down: the result of the command is unknown`);
      // The engine does not always close the connection to a container that has never started.
      if (state === "shutdown" || state === "orphaned" || state === "rejected") throw this.#describeFailure();
      if (state === "failed" && (task.status.exitCode ?? 0) <= 0) throw this.#describeFailure();
      const reason = error ?? (blocker && `${blocker} has not finished yet`);
      // The message also serves as a keepalive, which detects a client that has vanished.
      this.#notify(task.desiredState === "ready" && reason !== undefined ? { Waiting: reason } : {});
      await this.#resize();
      await wait(state === "running" && !this.#hasOutputEnded ? slowPollMs : fastPollMs, this.#ended.signal);
    }
  }

  /** Sends the step to the leader, and stores the task's status. Retries during an election. */
  async #advance(step: Step): Promise<void> {
    const { signal } = this.#ended;
    const deadline = performance.now() + runLeaseMs;
    for (;;) {
      const response = await this.#send(step, signal).catch((error: unknown) =>
        empty(error instanceof SkeinError ? error.http : 503),
      );
      signal.throwIfAborted();
      if (response.status === 404) throw new Error(stoppedError);
      if (response.status === 200) {
        const status = parseStatus(await readBody(response));
        // A slow response to "start" must not replace a newer status.
        if (step === "renew") this.#status = status;
        return;
      }
      if (response.status < 500 || performance.now() > deadline)
        throw new Error(
          `failed to get the task's status from the leader (status ${response.status}): the result of the command is unknown`,
        );
      await wait(slowPollMs, signal);
    }
  }

  #notify(event: RunEvent): void {
    const isRedundant = event.IsAttached !== true && this.#output.writableNeedDrain;
    if (!this.#ended.signal.aborted && !isRedundant) this.#output.write(encodeMessage(event));
  }
}
