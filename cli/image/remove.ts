import { CliError } from "../../client/error.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";

export const remove = command({
  usage: "image rm [OPTIONS] IMAGE [IMAGE...]",
  summary: "Remove one or more images from the cluster",
  about:
    "Remove images from the cluster's image store, by name or digest. If a service's revision history still refers to an image, " +
    "only its tag is removed, so that a rollback keeps working.",
  examples: [
    ["skein image rm app:v1", "Remove an image"],
    ["skein image rm --stack shop app:v1", "Remove an image that belongs to the shop stack"],
  ],
  next: "skein image ls",
  flags: {
    force: boolFlag("Remove the tag even if a service is running the image", "f"),
    stack: stringFlag("Stack that owns the image"),
  },
  arguments: { min: 1 },
  run: async ({ api, terminal }, { force, stack }, names) => {
    let exitCode = 0;
    for (const name of names) {
      try {
        const query = { name, stack, force: force === true ? "true" : undefined };
        const { Untagged, Deleted } = await api.delete("/skein/v1/images", query);
        for (const tag of Untagged) terminal.printLine(`Untagged: ${tag}`);
        if (Deleted !== undefined) terminal.printLine(`Deleted: ${Deleted}`);
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        terminal.warn(`${error.message}\n`);
        exitCode = 1;
      }
    }
    return exitCode;
  },
});
