import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { until } from "../../../deploy/tools/until.ts";
import type { SshLab } from "./ssh-lab.ts";

export const counterStack = `${repositoryRoot}/deploy/examples/counter/compose.yml`;

/** A command that runs on the client while the test continues. */
export class BackgroundCommand {
  output = "";
  readonly exitCode: Promise<unknown>;
  readonly #child: ChildProcessWithoutNullStreams;

  constructor(lab: SshLab, line: string) {
    this.#child = lab.spawn(`exec ${line} 2>&1`);
    this.#child.stdout.on("data", (chunk: Buffer) => {
      this.output += chunk.toString();
    });
    this.exitCode = once(this.#child, "close").then(([code]) => code);
  }

  /** Waits until the output matches the pattern, and returns the match. */
  waitForOutput(pattern: RegExp, timeoutMs = 180_000): Promise<RegExpExecArray> {
    return until({ what: `the output ${pattern}`, timeoutMs }, async () => {
      const match = pattern.exec(this.output) ?? undefined;
      if (match === undefined && this.#child.exitCode !== null) throw new Error(`the command exited: ${this.output}`);
      return match;
    });
  }

  /** Closes standard input, and waits for the command to exit. */
  async finish(): Promise<void> {
    this.#child.stdin.end();
    await this.exitCode;
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.exitCode;
  }
}

/** Waits until dpkg is running on the host. */
export async function waitForInstallation(lab: SshLab, host: string): Promise<void> {
  await lab.sh(
    host,
    "timeout 120 sh -c 'until pgrep --full \"^/usr/bin/dpkg .*--(unpack|configure)\"; do sleep 0.05; done'",
  );
}
