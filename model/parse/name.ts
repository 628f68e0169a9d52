import { invalid } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";

/** Throws INVALID unless `name` is a valid service or network name: a single DNS label, with underscores allowed. */
export function validateName(name: string): void {
  if (name === "") throw invalid("meta: name must be provided");
  // Uses a flat character class because swarmkit's nested pattern takes exponential time in a backtracking regex
  // engine.
  if (!/^[a-zA-Z0-9](?:[-_A-Za-z0-9]*[A-Za-z0-9])?$/.test(name))
    throw invalid("name must be valid as a DNS name component");
  if (name.length > limits.nameLengthMax) throw invalid(`name must be ${limits.nameLengthMax} characters or fewer`);
}
