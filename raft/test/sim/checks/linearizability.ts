import { checkHistory } from "../../linearizable/check-history.ts";
import type { Operation } from "../../linearizable/operation.ts";
import type { Call } from "../client.ts";
import { checkInvariant } from "../invariant.ts";

/** Checks that the history of client calls is linearizable. */
export function assertLinearizable(calls: readonly Call[]): void {
  const result = checkHistory(calls.map(toOperation));
  checkInvariant(result.kind !== "violation", 0, () => `not linearizable: ${JSON.stringify(result, undefined, 1)}`);
  checkInvariant(result.kind === "linearizable", 0, () => `linearizability is undecided: ${JSON.stringify(result)}`);
}

function toOperation({ client, kind, key, value, called, returned, result }: Call): Operation {
  return { client, kind, key, value, call: called, return: returned, result: result ?? "" };
}
