import { limits } from "../../base/limit.ts";
import { TemplateError } from "../../base/template/problem.ts";

/** Returns the error for template or function output that exceeds the length limit. */
export function tooLong(): TemplateError {
  return new TemplateError(`the result has more than ${limits.expandedLengthMax} characters`);
}
