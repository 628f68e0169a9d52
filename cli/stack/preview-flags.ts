import { nanosPerMs } from "../../base/clock.ts";
import { CliError } from "../../client/error.ts";
import { isPreviewName, previewFileName, previewLifetimeMs, previewNameRule } from "../../model/shared/preview.ts";
import type { PreviewOptions } from "../../model/stack/preview.ts";
import { parseLifetime } from "../access/permissions.ts";
import { boolFlag, type Flag, type FlagValues } from "../flag.ts";

const preview: Flag<string | undefined> = {
  help: `Deploy a temporary, isolated copy named STACK--NAME, with $SKEIN_PREVIEW set and ${previewFileName} merged`,
  placeholder: "name",
  initial: undefined,
  read: (name) => {
    if (!isPreviewName(name)) throw new CliError(`${previewNameRule}, as in pr42`);
    return name;
  },
};

const expires: Flag<number | undefined> = {
  help: "Time from the last deploy until the preview is removed with its volumes, such as 12h or 7d (default 3d)",
  placeholder: "duration",
  initial: undefined,
  read: (text) => {
    const ms = Math.ceil(parseLifetime(text) / nanosPerMs);
    if (ms < previewLifetimeMs.min || ms > previewLifetimeMs.max) throw new CliError("must be between 1s and 365d");
    return ms;
  },
};

export const previewFlags = {
  preview,
  expires,
  "from-backup": boolFlag("Start a new preview with the newest backups of STACK"),
};

/** Returns undefined unless the command deploys a preview. */
export function toPreviewOptions(values: FlagValues<typeof previewFlags>): PreviewOptions | undefined {
  const { expires: ExpiresInMs, "from-backup": FromBackup } = values;
  if (values.preview !== undefined)
    return { ...(ExpiresInMs !== undefined && { ExpiresInMs }), ...(FromBackup === true && { FromBackup }) };
  if (ExpiresInMs === undefined && FromBackup !== true) return undefined;
  throw new CliError(`--${ExpiresInMs === undefined ? "from-backup" : "expires"} requires --preview NAME`, 125);
}
