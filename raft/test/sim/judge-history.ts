import { checkHistory } from "../linearizable/check-history.ts";
import type { Operation } from "../linearizable/operation.ts";
import { must } from "./broken.ts";
import type { Call } from "./client.ts";

/** Checks that the history of client calls is linearizable. */
export function judgeHistory(calls: readonly Call[]): void {
  const verdict = checkHistory(calls.map(operationOf));
  must(verdict.kind !== "violation", 0, () => `not linearizable: ${JSON.stringify(verdict, undefined, 1)}`);
  must(verdict.kind === "linearizable", 0, () => `linearizability is undecided: ${JSON.stringify(verdict)}`);
}

function operationOf({ client, kind, key, value, called, returned, result }: Call): Operation {
  return { client, kind, key, value, call: called, return: returned, result: result ?? "" };
}
