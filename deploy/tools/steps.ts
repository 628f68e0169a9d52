import { realClock } from "../../base/io/real.ts";

/** Reports the progress of a task that consists of several steps. */
export interface Steps {
  /** Runs `work` as one step. `work` can describe its progress or result in a few words. */
  step<Result>(title: string, work: (reportProgress: (message: string) => void) => Promise<Result>): Promise<Result>;
}

/** Reports nothing, for callers that only need the result. */
export const silentSteps: Steps = { step: (_title, work) => work(() => {}) };

const titleWidth = 34;

/** Without a terminal, a step prints its progress only after running for this long. */
const progressIntervalMs = 15_000;

/** Prints one line for each step with its result and duration. On a terminal, the line also shows the progress. */
export function createStepPrinter(out: NodeJS.WriteStream): Steps {
  return {
    async step(title, work) {
      const startedAt = realClock.monotonic();
      const head = `  ${title.padEnd(titleWidth)}`;
      let last = "";
      let lastPrintedAt = startedAt;
      const reportProgress = (message: string): void => {
        const hasChanged = message !== last;
        last = message;
        if (out.isTTY) out.write(`\r\x1b[K${head} ${message}`);
        else if (hasChanged && realClock.monotonic() - lastPrintedAt > progressIntervalMs) {
          lastPrintedAt = realClock.monotonic();
          out.write(`${head} … ${message}\n`);
        }
      };
      if (out.isTTY) out.write(head);
      const finish = (message: string): void => {
        const seconds = ((realClock.monotonic() - startedAt) / 1_000).toFixed(1).padStart(6);
        out.write(`${out.isTTY ? "\r\x1b[K" : ""}${head}${seconds} s${message === "" ? "" : `   ${message}`}\n`);
      };
      try {
        const result = await work(reportProgress);
        finish(last);
        return result;
      } catch (error) {
        finish("failed");
        throw error;
      }
    },
  };
}
