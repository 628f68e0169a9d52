import { type ChildProcess, fork } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { eventually } from "../cluster.ts";
import type { Command, MemberMessage, MemberOptions, Response } from "./protocol.ts";

export interface MemberStatus {
  readonly term: number;
  readonly leads: boolean;
  readonly leaderId: number;
}

interface MemberEvents {
  /** Called when a process has been spawned for this member. */
  readonly started: (child: ChildProcess) => void;
  readonly status: (status: MemberStatus) => void;
  readonly problem: (problem: string) => void;
}

const script = fileURLToPath(new URL("./member.ts", import.meta.url));
const unknownStatus: MemberStatus = { term: 0, leads: false, leaderId: 0 };
/** Startup takes half a second on an idle host, and much longer on a busy host. */
const startDeadlineMs = 60_000;

/**
 * Controls one member process. The test can send it commands, kill it, pause it and restart it with the same command
 * line.
 */
export class MemberProcess {
  readonly options: MemberOptions;
  readonly #onStarted: MemberEvents["started"];
  readonly #onStatus: MemberEvents["status"];
  readonly #onProblem: MemberEvents["problem"];
  readonly #waiting = new Map<number, (response: Response) => void>();
  #child: ChildProcess | undefined;
  #lastCommandId = 0;
  #ready = false;
  #isTerminated = false;
  status = unknownStatus;

  constructor(options: MemberOptions, events: MemberEvents) {
    this.options = options;
    this.#onStarted = events.started;
    this.#onStatus = events.status;
    this.#onProblem = events.problem;
  }

  get id(): number {
    return this.options.id;
  }

  get ready(): boolean {
    return this.#ready;
  }

  get running(): boolean {
    return this.#child !== undefined;
  }

  /** Does nothing if the process is already running or the member was permanently terminated. */
  start(): void {
    if (this.#child !== undefined || this.#isTerminated) return;
    const log = openSync(this.#logFile, "a");
    const child = fork(script, [JSON.stringify(this.options)], {
      stdio: ["ignore", log, log, "ipc"],
      execArgv: [],
      env: { PATH: process.env["PATH"] },
    });
    closeSync(log);
    this.#child = child;
    this.#onStarted(child);
    child.on("message", (message: MemberMessage) => {
      // Drop messages from a killed process, which can arrive after its replacement has started.
      if (this.#child === child) this.#handleMessage(message);
    });
    // Ignore send errors. An unsent command is reported as lost when the process exits.
    child.on("error", () => undefined);
    child.once("exit", (code, signal) => {
      if (this.#child === child) this.#handleExit();
      if (signal === "SIGKILL") return;
      this.#onProblem(`member ${this.id} exited unexpectedly (${signal ?? code}):\n${this.#readLogTail()}`);
    });
  }

  async untilReady(): Promise<void> {
    this.start();
    await eventually(() => this.#ready || this.#isTerminated, `member ${this.id} to start`, startDeadlineMs);
  }

  /** Kills the process with SIGKILL, so that it cannot flush its files. Returns false if it was not running. */
  async kill(): Promise<boolean> {
    const child = this.#child;
    if (child === undefined) return false;
    const exit = new Promise((resolve) => child.once("exit", resolve));
    this.#handleExit();
    child.kill("SIGKILL");
    await exit;
    return true;
  }

  /** Kills the process and prevents any restart. */
  async terminate(): Promise<void> {
    this.#isTerminated = true;
    await this.kill();
  }

  stop(): boolean {
    return this.#child?.kill("SIGSTOP") ?? false;
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  /**
   * Sends a command. The returned promise never rejects. On timeout, it resolves with "lost", and any later response is
   * passed to the `late` callback.
   */
  call(command: Command, deadlineMs: number, late: (response: Response) => void = () => undefined): Promise<Response> {
    const child = this.#child;
    if (child?.connected !== true || !this.#ready) return Promise.resolve({ kind: "lost" });
    this.#lastCommandId += 1;
    const number = this.#lastCommandId;
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#settle(number, { kind: "lost" });
        this.#waiting.set(number, late);
      }, deadlineMs);
      this.#waiting.set(number, (response) => {
        clearTimeout(timer);
        resolve(response);
      });
      child.send({ number, command });
    });
  }

  get #logFile(): string {
    return `${this.options.directory}.log`;
  }

  #handleMessage(message: MemberMessage): void {
    if (message.kind === "ready") {
      this.#ready = true;
    } else if (message.kind === "status") {
      this.status = message;
      this.#onStatus(message);
    } else {
      this.#settle(message.number, message.response);
    }
  }

  #settle(number: number, response: Response): void {
    this.#waiting.get(number)?.(response);
    this.#waiting.delete(number);
  }

  #handleExit(): void {
    this.#child = undefined;
    this.#ready = false;
    this.status = unknownStatus;
    for (const number of [...this.#waiting.keys()]) this.#settle(number, { kind: "lost" });
  }

  #readLogTail(): string {
    return readFileSync(this.#logFile, "utf8").split("\n").slice(-30).join("\n");
  }
}
