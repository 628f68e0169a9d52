import { type ChildProcess, fork } from "node:child_process";
import type { RunScope } from "../test/run-scope.ts";

/** The functions that a child process exposes to its parent. Each is called by name with one argument. */
export type Calls = Readonly<Record<string, (argument: never) => unknown>>;

interface Request {
  readonly id: number;
  readonly name: string;
  readonly argument: unknown;
}

interface Response {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: string;
}

/** A child process and its pending calls. */
export class Worker<Exposed extends Calls> {
  readonly process: ChildProcess;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  #lastId = 0;

  constructor(scope: RunScope, file: string, setup: unknown) {
    this.process = fork(file, [JSON.stringify(setup)]);
    scope.adopt(this.process);
    // The cast is safe because `serve` only sends responses.
    this.process.on("message", (message) => this.#settle(message as Response));
    this.process.once("exit", () => {
      for (const pending of this.#pending.values()) pending.reject(new Error(`child process exited: ${file}`));
      this.#pending.clear();
    });
  }

  get pid(): number {
    return this.process.pid ?? 0;
  }

  call<Name extends keyof Exposed & string>(
    name: Name,
    argument: Parameters<Exposed[Name]>[0],
  ): Promise<Awaited<ReturnType<Exposed[Name]>>> {
    this.#lastId += 1;
    const pending = Promise.withResolvers<unknown>();
    this.#pending.set(this.#lastId, pending);
    this.process.send({ id: this.#lastId, name, argument } satisfies Request);
    // The cast is safe because the response comes from the function with this name.
    return pending.promise as Promise<Awaited<ReturnType<Exposed[Name]>>>;
  }

  /** Lets the process exit normally, so that Node writes its profiles. */
  async quit(): Promise<void> {
    const exited = new Promise((resolve) => this.process.once("exit", resolve));
    this.process.kill("SIGCONT");
    this.process.disconnect();
    await exited;
  }

  async kill(): Promise<void> {
    const exited = new Promise((resolve) => this.process.once("exit", resolve));
    this.process.kill("SIGKILL");
    await exited;
  }

  #settle({ id, value, error }: Response): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    if (error === undefined) pending?.resolve(value);
    else pending?.reject(new Error(error));
  }
}

/** Returns the setup object that `Worker` passed to this process. Its type is not checked. */
export function readSetup<Setup>(): Setup {
  return JSON.parse(process.argv[2] ?? "") as Setup;
}

/** Serves calls from the parent process, and exits when the parent disconnects. */
export function serve(calls: Calls): void {
  process.on("message", (message) => {
    // The cast is safe because `Worker.call` sent the request with an argument of the right type.
    const { id, name, argument } = message as Request;
    const run = async (): Promise<unknown> => calls[name]?.(argument as never);
    run().then(
      (value) => process.send?.({ id, value } satisfies Response),
      (error: unknown) => process.send?.({ id, error: String(error) } satisfies Response),
    );
  });
  process.on("disconnect", () => process.exit());
  // The parent may have disconnected while this process was starting.
  if (!process.connected) process.exit();
}
