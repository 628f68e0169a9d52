import { join } from "node:path";
import type { RunScope } from "../test/run-scope.ts";
import { type Certificate, createCertificate } from "./certificate.ts";
import type { ClientCalls } from "./client.ts";
import { Worker } from "./ipc.ts";

/** Shared context for all benchmarks. */
export interface BenchContext {
  readonly scope: RunScope;
  readonly certificate: Certificate;
  readonly client: Worker<ClientCalls>;
  /** If true, runs fewer and shorter rounds as a smoke test. Do not publish these results. */
  readonly quick: boolean;
  /** Prints a progress message to stderr. Results go to stdout. */
  readonly progress: (text: string) => void;
}

/** The results of one benchmark: its tables, and summary lines for the end of the report. */
export interface BenchResults {
  readonly tables: readonly string[];
  readonly conclusions: readonly string[];
}

export function prepareBench(scope: RunScope, quick: boolean): BenchContext {
  const certificate = createCertificate(scope.directory);
  const client = new Worker<ClientCalls>(scope, join(import.meta.dirname, "client.ts"), certificate);
  const progress = (text: string): void => void process.stderr.write(`${text}\n`);
  return { scope, certificate, client, quick, progress };
}
