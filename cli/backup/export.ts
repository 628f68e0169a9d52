import { pipeline } from "node:stream/promises";
import { readChunks, UnavailableError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { boolFlag } from "../flag.ts";
import { backupFlags } from "./run.ts";

const { backup, slot, target } = backupFlags;

export const exportBackup = command({
  usage: "backup export [OPTIONS] SERVICE [PATH]",
  summary: "Write a file, a directory or the dump from a backup to standard output",
  about:
    "Read from a backup without changing the service, which may have been removed. PATH is an absolute path in the container. " +
    "A directory is written as a tar archive. Omit PATH for a dump, or for a backup with only one volume. If the command " +
    "fails, the output is incomplete.",
  examples: [
    ["skein backup export shop_db > shop.sql", "Save the newest dump"],
    ["skein backup export --backup k3v9 shop_web /uploads/logo.png > logo.png", "Get one file from an older backup"],
  ],
  next: "skein backup ls SERVICE",
  flags: {
    backup,
    "one-volume": boolFlag("Export a directory without the other volumes that are mounted inside it"),
    slot,
    target,
  },
  arguments: { min: 1, max: 2 },
  run: async ({ api, terminal, signal }, values, [service = "", path]) => {
    if (terminal.isInteractive) throw new CliError("cannot write a backup to a terminal: redirect standard output");
    const oneVolume = values["one-volume"]?.toString();
    const query = {
      service,
      path,
      oneVolume,
      backup: values.backup,
      slot: values.slot?.toString(),
      target: values.target,
    };
    const content = await api.stream("/skein/v1/backups/export", query, signal);
    await pipeline(readChunks(content), process.stdout, { end: false }).catch((error: unknown) => {
      if (!(error instanceof UnavailableError)) throw error;
      // After the first byte, the daemon can report an error only by closing the connection.
      const flag = values.backup === undefined ? "" : `--backup ${values.backup} `;
      throw new CliError(
        `the export is incomplete, because the backup is damaged or a connection was lost: try again, or test the backup with "skein backup verify ${flag}${service}"`,
      );
    });
    return 0;
  },
});
