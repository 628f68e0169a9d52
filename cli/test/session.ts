import { createTerminal } from "../../client/terminal.ts";
import { createApi } from "../api/client.ts";
import { run } from "../run.ts";

export interface Outcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface SessionOptions {
  readonly host: string;
  readonly directory?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Returns the Unix time in milliseconds. By default the clock runs twenty times faster, so that monitor periods pass
   * quickly.
   */
  readonly now?: () => number;
  readonly isInteractive?: boolean;
  /** Simulates Ctrl-C as soon as the standard output contains this string. */
  readonly interruptAt?: string;
  /** Receives each write to the standard output, so that a test can change the cluster between two polls. */
  readonly onPrint?: (text: string) => void;
}

/** Runs one command line in this process against `host`, as `main.ts` would. */
export async function skein(args: readonly string[], options: SessionOptions): Promise<Outcome> {
  let stdout = "";
  let stderr = "";
  const interruption = new AbortController();
  const exitCode = await run(args, {
    connect: (endpoint, outageOptions) => createApi(endpoint, undefined, outageOptions),
    terminal: createTerminal({
      isInteractive: options.isInteractive ?? false,
      isStderrInteractive: options.isInteractive ?? false,
      width: 100,
      height: 40,
      exact: {
        print: (text) => {
          stdout += text;
          options.onPrint?.(text);
          if (options.interruptAt !== undefined && stdout.includes(options.interruptAt)) interruption.abort();
        },
        warn: (text) => {
          stderr += text;
        },
      },
    }),
    environment: { SKEIN_HOST: options.host, ...options.environment },
    directory: options.directory ?? "/nowhere",
    now: options.now ?? (() => performance.now() * 20),
    signal: interruption.signal,
  });
  return { exitCode, stdout, stderr };
}
