import { yesFlag } from "../confirm.ts";
import { boolFlag, durationFlag, stringFlag } from "../flag.ts";

/** The flags that `stack deploy` and `stack rollback` share. */
export const revisionFlags = {
  detach: boolFlag("Exit once the managers have accepted the revision, instead of waiting for its result", "d"),
  "dry-run": boolFlag("Show what would be created, updated, restarted or removed without making changes"),
  message: stringFlag("Description for the stack's history, such as a commit ID (cut to 1,000 characters)", "m"),
  quiet: boolFlag("Suppress progress output", "q"),
  strict: boolFlag("Fail before the stack changes if there are warnings"),
  timeout: durationFlag(
    "Maximum time to wait for each group of services before the revision fails (0 = no timeout) (default 10m)",
  ),
  yes: yesFlag,
};
