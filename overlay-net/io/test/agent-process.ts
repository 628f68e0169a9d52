import { type ChildProcess, spawn } from "node:child_process";
import { createInterface, type Interface } from "node:readline";
import type { AgentCommand, AgentResponse } from "./agent.ts";

/** The data plane process on one host. */
export class Agent {
  readonly #process: ChildProcess;
  readonly #lines: Interface;
  readonly #responses: AsyncIterator<string>;

  constructor(command: readonly string[]) {
    const [executable = "", ...rest] = command;
    this.#process = spawn(executable, rest, { stdio: ["pipe", "pipe", "inherit"] });
    if (this.#process.stdout === null) throw new Error("the agent's stdout is not a pipe");
    this.#lines = createInterface({ input: this.#process.stdout });
    this.#responses = this.#lines[Symbol.asyncIterator]();
  }

  async readResponse(): Promise<AgentResponse> {
    const { value, done } = await this.#responses.next();
    if (done === true) throw new Error("the agent exited");
    return JSON.parse(value) as AgentResponse; // The cast reflects the format that agent.ts writes.
  }

  async send(send: AgentCommand): Promise<AgentResponse> {
    this.#process.stdin?.write(`${JSON.stringify(send)}\n`);
    return this.readResponse();
  }

  /** Kills the process with SIGKILL and waits for it to exit. */
  async kill(): Promise<void> {
    const exited = new Promise((resolve) => this.#process.once("exit", resolve));
    if (this.#process.exitCode === null && this.#process.signalCode === null) this.#process.kill("SIGKILL");
    else return;
    await exited;
  }
}
