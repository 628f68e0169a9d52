import { type ChildProcess, fork } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { eventually } from "../cluster.ts";
import type { Answer, MemberOptions, Question, Tell } from "./words.ts";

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

const program = fileURLToPath(new URL("./member.ts", import.meta.url));
const unknownStatus: MemberStatus = { term: 0, leads: false, leaderId: 0 };
/** Startup takes half a second on an idle host, and much longer on a busy host. */
const startDeadlineMs = 60_000;

/** The test's handle for a member process, which it can call, kill, pause and restart with the same command line. */
export class MemberProcess {
  readonly options: MemberOptions;
  readonly #onStarted: MemberEvents["started"];
  readonly #onStatus: MemberEvents["status"];
  readonly #onProblem: MemberEvents["problem"];
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #child: ChildProcess | undefined;
  #asked = 0;
  #ready = false;
  #retired = false;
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
    if (this.#child !== undefined || this.#retired) return;
    const log = openSync(this.#logFile, "a");
    const child = fork(program, [JSON.stringify(this.options)], {
      stdio: ["ignore", log, log, "ipc"],
      execArgv: [],
      env: { PATH: process.env["PATH"] },
    });
    closeSync(log);
    this.#child = child;
    this.#onStarted(child);
    child.on("message", (tell: Tell) => {
      // Drop messages from a killed process, which can arrive after its replacement has started.
      if (this.#child === child) this.#hear(tell);
    });
    // A command that could not be sent is reported as lost when the process exits.
    child.on("error", () => undefined);
    child.once("exit", (code, signal) => {
      if (this.#child === child) this.#gone();
      if (signal === "SIGKILL") return;
      this.#onProblem(`member ${this.id} exited unexpectedly (${signal ?? code}):\n${this.#lastWords()}`);
    });
  }

  async untilReady(): Promise<void> {
    this.start();
    await eventually(() => this.#ready || this.#retired, `member ${this.id} to start`, startDeadlineMs);
  }

  /** Kills the process with SIGKILL, so that it cannot flush its files. Returns false if it was not running. */
  async kill(): Promise<boolean> {
    const child = this.#child;
    if (child === undefined) return false;
    const exit = new Promise((resolve) => child.once("exit", resolve));
    this.#gone();
    child.kill("SIGKILL");
    await exit;
    return true;
  }

  /** Kills the process and prevents any restart. */
  async retire(): Promise<void> {
    this.#retired = true;
    await this.kill();
  }

  stop(): boolean {
    return this.#child?.kill("SIGSTOP") ?? false;
  }

  go(): void {
    this.#child?.kill("SIGCONT");
  }

  /** Never rejects. On timeout it resolves with "lost", and passes any later response to `late`. */
  ask(question: Question, deadlineMs: number, late: (answer: Answer) => void = () => undefined): Promise<Answer> {
    const child = this.#child;
    if (child?.connected !== true || !this.#ready) return Promise.resolve({ kind: "lost" });
    this.#asked += 1;
    const number = this.#asked;
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#answered(number, { kind: "lost" });
        this.#waiting.set(number, late);
      }, deadlineMs);
      this.#waiting.set(number, (answer) => {
        clearTimeout(timer);
        resolve(answer);
      });
      child.send({ number, question });
    });
  }

  get #logFile(): string {
    return `${this.options.directory}.log`;
  }

  #hear(tell: Tell): void {
    if (tell.kind === "ready") {
      this.#ready = true;
    } else if (tell.kind === "status") {
      this.status = tell;
      this.#onStatus(tell);
    } else {
      this.#answered(tell.number, tell.answer);
    }
  }

  #answered(number: number, answer: Answer): void {
    this.#waiting.get(number)?.(answer);
    this.#waiting.delete(number);
  }

  #gone(): void {
    this.#child = undefined;
    this.#ready = false;
    this.status = unknownStatus;
    for (const number of [...this.#waiting.keys()]) this.#answered(number, { kind: "lost" });
  }

  #lastWords(): string {
    return readFileSync(this.#logFile, "utf8").split("\n").slice(-30).join("\n");
  }
}
