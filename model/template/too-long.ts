import { limits } from "../../base/limit.ts";
import { TemplateProblem } from "../../base/template/problem.ts";

/** Returns the error for template or function output that exceeds the length limit. */
export function tooLong(): TemplateProblem {
  return new TemplateProblem(`the result has more than ${limits.expandedLengthMax} characters`);
}
