import { spawn } from "node:child_process";
import { once } from "node:events";
import { createReadStream, statSync } from "node:fs";
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { CliError } from "../../client/error.ts";
import { escapeLine } from "../../client/text/escape.ts";
import { type Context, command, createUsageError } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { stringFlag } from "../flag.ts";
import { getVolumePath, requireNode } from "./preview.ts";

const usage = "volume import [OPTIONS] VOLUME [DIRECTORY|FILE|-]";

export const importVolume = command({
  usage,
  summary: "Import a directory or a tar archive into a volume",
  about:
    "Fill a node's copy of a volume from a local directory, an uncompressed tar archive, standard input, or a directory on the node. Owners, modes and times are kept. " +
    "A missing volume is created. Replaced files are kept in the volume NAME.before-ID. Stop the services that use the volume or the directory first.",
  examples: [
    ["skein volume import shop_data --node w1 --host-path /srv/shop/data", "Turn a directory on w1 into a volume"],
    ["skein volume import shop_data --node w1 data.tar", "Import an archive from 'skein volume export'"],
  ],
  next: "mount the volume in the compose file, or run 'skein service start SERVICE'",
  flags: {
    "host-path": stringFlag("Directory on the node to copy, instead of local files"),
    node: stringFlag("Node that stores the volume (required)"),
    yes: yesFlag,
  },
  arguments: { min: 1, max: 2 },
  run: async (context, values, [name = "", source]) => {
    const [node, hostPath] = [requireNode(values.node, usage), values["host-path"]];
    if (hostPath !== undefined && source !== undefined)
      throw createUsageError("skein: specify either --host-path or local files", usage, 1);
    const done = new AbortController();
    const archive = hostPath === undefined && {
      headers: { "content-type": "application/vnd.skein.volume" },
      upload: selectArchive(context, source ?? "-", done.signal),
    };
    const { PreviousVolume } = await context.api
      .post(`${getVolumePath(name)}/import`, {
        query: { node, hostPath },
        signal: context.signal,
        ...archive,
      })
      .finally(() => done.abort());
    context.terminal.printLine(escapeLine(`Imported the files into volume ${name} on ${node}.`));
    if (PreviousVolume !== undefined)
      context.terminal.printLine(
        escapeLine(`To return to the replaced files, run 'skein volume revert ${PreviousVolume} --node ${node}'.`),
      );
    return 0;
  },
});

/** The archive is opened for each attempt, because the request is sent again after the user has confirmed a loss. */
function selectArchive({ directory, environment }: Context, source: string, signal: AbortSignal): () => Readable {
  if (source === "-") {
    if (process.stdin.isTTY)
      throw createUsageError("skein: specify a directory, a tar archive or --host-path", usage, 1);
    signal.addEventListener("abort", () => process.stdin.destroy());
    return () => process.stdin;
  }
  const path = resolve(directory, source);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined)
    throw new CliError(`${source} does not exist on this machine: for a directory on the node, use --host-path`);
  if (!stats.isDirectory()) return () => createReadStream(path, { signal });
  // Without this variable, the tar of macOS adds a file with the extended attributes of each file.
  return () => Readable.from(archiveDirectory(path, { ...environment, COPYFILE_DISABLE: "1" }, signal));
}

/** Fails instead of ending if a file was unreadable or has changed, so that the node discards the archive. */
async function* archiveDirectory(path: string, env: NodeJS.ProcessEnv, signal: AbortSignal): AsyncGenerator<Buffer> {
  const args = ["-c", "--numeric-owner", "-f", "-", "-C", path, "."];
  const tar = spawn("tar", args, { env, signal, stdio: ["ignore", "pipe", "pipe"] });
  const outcome = Promise.all([once(tar, "close"), text(tar.stderr)]);
  outcome.catch(() => undefined); // The error is thrown below, unless the upload has ended.
  yield* tar.stdout;
  const [[code], errors] = await outcome;
  if (code !== 0)
    throw new Error(`${errors.split("\n")[0]}: stop all writers, and run the command as root or use --host-path`);
}
