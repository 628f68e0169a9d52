import { parseSize } from "../../base/size.ts";
import type { TaskSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";

/**
 * Throws INVALID for options that Docker's built-in log drivers never accept. Unknown drivers are allowed because they
 * may be plugins on some nodes. Missing options are allowed because they may be set in the engine's configuration.
 */
export function validateLogDriver(driver: TaskSpec["LogDriver"]): void {
  const { Name = "", Options = {} } = driver ?? {};
  if (Name === "none") return;
  for (const [option, value] of Object.entries(Options)) {
    const problem = checkOption(Name, option, value);
    if (problem !== undefined) throw invalid(`TaskSpec: invalid LogDriver.Options ${option} "${value}": ${problem}`);
  }
  if (Options["max-buffer-size"] !== undefined && !["non-blocking", undefined].includes(Options["mode"])) {
    throw invalid("TaskSpec: LogDriver.Options max-buffer-size requires mode=non-blocking");
  }
}

/** Validates an option value. Returns an error message, or undefined if the value is valid. */
type Rule = (value: string) => string | undefined;

const size: Rule = (value) => (parseSize(value) === undefined ? "must be a size such as 10m" : undefined);

/** Options common to all log drivers. */
const commonOptions: ReadonlyMap<string, Rule> = new Map([
  [
    "mode",
    (value) => (["", "blocking", "non-blocking"].includes(value) ? undefined : "must be 'blocking' or 'non-blocking'"),
  ],
  ["max-buffer-size", size],
]);

const acceptAnyValue: Rule = () => undefined;

/** Options of the file-based drivers, json-file and local. */
const fileDriverOptions: ReadonlyMap<string, Rule> = new Map([
  ["max-size", size],
  ["max-file", (value) => (/^\+?0*[1-9]\d{0,8}$/.test(value) ? undefined : "must be a positive integer")],
  [
    "compress",
    (value) => (/^(?:[01tTfF]|[Tt]rue|TRUE|[Ff]alse|FALSE)$/.test(value) ? undefined : "must be true or false"),
  ],
  ...["labels", "labels-regex", "env", "env-regex", "tag"].map((name) => [name, acceptAnyValue] as const),
]);

function checkOption(driver: string, option: string, value: string): string | undefined {
  const commonRule = commonOptions.get(option);
  if (commonRule !== undefined) return commonRule(value);
  if (driver !== "json-file" && driver !== "local") return undefined;
  if (driver === "json-file" && option === "max-size" && parseSize(value) === 0) return "must be greater than 0";
  const rule = fileDriverOptions.get(option) ?? (option.startsWith("cache-") ? acceptAnyValue : undefined);
  return rule === undefined ? `unknown option for the ${driver} driver` : rule(value);
}
