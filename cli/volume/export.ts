import { pipeline } from "node:stream/promises";
import { readChunks } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { stringFlag } from "../flag.ts";
import { getVolumePath, requireNode } from "./preview.ts";

const usage = "volume export [OPTIONS] VOLUME";

export const exportVolume = command({
  usage,
  summary: "Export a node's copy of a volume as a tar archive",
  about:
    "Write the files of a current, old, abandoned or standby copy to standard output, without extended attributes. Stop any service that writes to the copy first. If the command fails, the archive is incomplete.",
  examples: [
    ["skein volume export shop_data --node w1 | tar -tvf -", "List the files of the copy on w1"],
    ["skein volume export shop_data --node w1 > data.tar", "Save the copy before you remove it"],
  ],
  next: "select the copy with 'skein volume use', or delete it with 'skein volume rm'",
  flags: { node: stringFlag("Node that has the copy (required)") },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal, signal }, values, [name = ""]) => {
    const query = { node: requireNode(values.node, usage) };
    if (terminal.isInteractive) throw new CliError("cannot write an archive to a terminal: redirect standard output");
    const archive = await api.stream(`${getVolumePath(name)}/export`, query, signal);
    await pipeline(readChunks(archive), process.stdout, { end: false });
    return 0;
  },
});
