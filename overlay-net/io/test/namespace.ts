import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { run } from "../../../deploy/tools/command.ts";

/**
 * A network and mount namespace with its own /sys and /run. The namespace is removed when this object is closed, or
 * when the test process exits.
 */
export class Namespace {
  readonly #holder: ChildProcessWithoutNullStreams;
  readonly #servers: ChildProcessWithoutNullStreams[] = [];

  private constructor(holder: ChildProcessWithoutNullStreams) {
    this.#holder = holder;
  }

  static async create(): Promise<Namespace> {
    const setup = `
      mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /run; ip link set lo up
      echo 0 | tee /proc/sys/net/ipv6/conf/all/accept_dad /proc/sys/net/ipv6/conf/default/accept_dad
      exec cat`;
    const holder = spawn("unshare", ["--net", "--mount", "sh", "-ec", setup]);
    await once(holder.stdout, "data");
    return new Namespace(holder);
  }

  get pid(): number {
    return this.#holder.pid ?? 0;
  }

  /** The command line that runs `command` in this namespace. */
  inside(command: readonly string[]): readonly string[] {
    return ["nsenter", "--target", `${this.pid}`, "--net", "--mount", ...command];
  }

  /** Runs shell commands and returns their output. Rejects if a command fails. */
  async sh(commands: string): Promise<string> {
    return (await run(this.inside(["sh", "-ec", commands]))).stdout.trim();
  }

  /** Starts a server, and resolves when it prints its first output. */
  async serve(command: readonly string[]): Promise<void> {
    const [executable = "", ...rest] = this.inside(command);
    const server = spawn(executable, rest);
    this.#servers.push(server);
    let errors = "";
    server.stderr.on("data", (text) => (errors += text));
    const exited = once(server, "close").then(() => Promise.reject(new Error(`the server exited: ${errors}`)));
    await Promise.race([once(server.stdout, "data"), exited]);
  }

  close(): void {
    for (const child of [...this.#servers, this.#holder]) child.kill("SIGKILL");
  }
}
