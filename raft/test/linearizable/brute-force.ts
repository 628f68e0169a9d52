import { getEndTime, type Operation } from "./operation.ts";

/** A reference checker that tries every order. Only suitable for one key and a few operations. */
export function isLinearizable(operations: readonly Operation[], state = ""): boolean {
  if (operations.every((item) => item.return === undefined)) return true;
  return operations.some((next) => {
    const rest = operations.filter((item) => item !== next);
    if (rest.some((item) => getEndTime(item) < next.call)) return false;
    if (next.return === undefined && isLinearizable(rest, state)) return true;
    if (next.kind === "read" && next.return !== undefined && next.result !== state) return false;
    return isLinearizable(rest, applyOperation(state, next));
  });
}

function applyOperation(state: string, { kind, value }: Operation): string {
  if (kind === "read") return state;
  return kind === "write" || state === "" ? value : `${state},${value}`;
}
