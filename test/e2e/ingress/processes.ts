import { spawn } from "node:child_process";
import { once } from "node:events";
import { findHostProcesses, type ProcessInfo, readProcesses } from "../../../deploy/lab/processes.ts";
import { lab } from "../harness/cluster.ts";

export interface ClientProcess {
  readonly input: NodeJS.WritableStream;
  getOutput(): string;
  /** Closes the standard input, and waits for the process to exit. */
  stop(): Promise<void>;
}

export function startOnClient(argv: readonly string[]): ClientProcess {
  const [program = "", ...args] = lab.wrapCommand("client", argv);
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (chunk: string) => {
    output += chunk;
  });
  return {
    input: child.stdin,
    getOutput: () => output,
    async stop() {
      child.stdin.end();
      await closed;
    },
  };
}

/** Returns the HAProxy master and worker processes of the node's ingress proxy. */
export function findProxyProcesses(node: string): readonly ProcessInfo[] {
  const { all } = findHostProcesses(readProcesses(), lab.host(node));
  return all.filter(({ argv }) => argv.some((arg) => arg.endsWith("/haproxy.cfg")));
}
