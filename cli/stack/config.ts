import { convertLocalMounts } from "../../client/compose/convert/local-mounts.ts";
import { checkStack } from "../../client/compose/convert/validate-stack.ts";
import { serializeCompose } from "../../client/compose/export/serialize.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { composeFlags, createDataReader, loadFiles } from "./files.ts";
import { openProjectFiles } from "./project-files.ts";

/** A placeholder for the stack name. */
const placeholderName = "x";

export const config = command({
  usage: "stack config [OPTIONS]",
  summary: "Print the merged and interpolated Compose file",
  about:
    "Print the final Compose file, after merging, interpolation and conversion to long syntax. Errors and warnings are the same as for 'stack deploy', but nothing is deployed.",
  examples: [
    ["skein stack config -c compose.yml", "Validate a file before deploying it"],
    ["skein stack config -c compose.yml -c production.yml > merged.yml", "Merge two files"],
  ],
  next: "skein stack deploy -c FILE STACK",
  flags: {
    ...composeFlags,
    "skip-interpolation": boolFlag("Skip interpolation and only merge the files"),
  },
  arguments: { min: 0, max: 0 },
  run: async (context, values) => {
    const skipInterpolation = values["skip-interpolation"] === true;
    const loaded = await loadFiles(context, values, { skipInterpolation });
    const stack = loaded.compose.name ?? placeholderName;
    const project = openProjectFiles(loaded.directory);
    const converted = skipInterpolation ? loaded : convertLocalMounts(loaded, { stack, project });
    for (const note of converted.notes) context.terminal.warn(`note: ${note}\n`);
    for (const warning of converted.warnings) context.terminal.warn(`warning: ${warning}\n`);
    // Skip validation if variables were not interpolated, because names that contain variables cannot be validated.
    if (!skipInterpolation) checkStack(converted, stack, createDataReader(context.directory));
    // Escape control characters only on a terminal. In redirected output, escaping could change the meaning of the
    // YAML.
    const { print } = context.terminal.isInteractive ? context.terminal : context.terminal.exact;
    print(serializeCompose(loaded.compose, skipInterpolation, context.directory));
    return 0;
  },
});
