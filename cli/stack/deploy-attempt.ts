import { expandVariables } from "../../client/compose/load/interpolate.ts";
import { createParseBudget } from "../../client/compose/load/parse-budget.ts";
import type { Variables } from "../../client/compose/source-location.ts";
import { CliError } from "../../client/error.ts";
import { getStackPath } from "../../client/stack/revisions.ts";
import type { Context } from "../command.ts";

/** What a deploy has found out so far. */
export interface DeployAttempt {
  stack: string | undefined;
  revision?: number | undefined;
}

/** The report must not delay a command that has failed because the managers are unavailable. */
const reportTimeoutMs = 3_000;

/** Runs a deploy, and reports a failure that has left no revision, so that `deploy || rollback` undoes no good deploy. */
export async function reportFailedAttempt(
  { api, signal }: Context,
  attempt: DeployAttempt,
  deploy: () => Promise<number>,
): Promise<number> {
  let exitCode = 1;
  try {
    exitCode = await deploy();
    return exitCode;
  } finally {
    if (exitCode !== 0 && attempt.stack !== undefined && attempt.revision === undefined && !signal.aborted)
      await api
        .post(`${getStackPath(attempt.stack)}/failed-deploy`, { signal: AbortSignal.timeout(reportTimeoutMs) })
        .catch(() => undefined); // The command reports the deploy's own error, which usually has the same cause.
  }
}

/** Reads the top-level `name` without a YAML parser, because the files may be invalid. */
export function findStackName(texts: readonly string[], variables: Variables): string | undefined {
  const name = texts.flatMap((text) => /^name:[ \t]*["']?([^\s"']+)/m.exec(text)?.[1] ?? []).at(-1);
  const fail = (message: string): never => {
    throw new CliError(message);
  };
  try {
    return (
      (name && expandVariables(name, variables, { fail, warn: () => undefined, budget: createParseBudget() })) ||
      undefined
    );
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}
