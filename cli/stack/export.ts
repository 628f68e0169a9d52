import { ignoreNotFound } from "../../client/api/api.ts";
import { exportRevision, exportRunningStack } from "../../client/stack/export.ts";
import { listRevisions } from "../../client/stack/revisions.ts";
import { command } from "../command.ts";
import { uintFlag } from "../flag.ts";
import { isViewer } from "./viewer.ts";

export const exportStack = command({
  usage: "stack export [OPTIONS] STACK",
  summary: "Export a running stack as a Compose file",
  about:
    "Print the revision that runs as a Compose file, with its depends_on order, its image digests, and the changes that other commands have made since. " +
    "Secrets and configs are declared external, so their contents are not exported. The output omits the subnets that the managers have assigned.",
  examples: [
    ["skein stack export shop > compose.yml", "Recover a lost Compose file"],
    ["skein stack export --revision 7 shop", "Show the images and settings of revision 7"],
  ],
  next: "skein stack deploy --dry-run -c FILE STACK",
  flags: { revision: uintFlag("Export this revision of the history, as it was deployed") },
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, { revision }, [stack = ""]) => {
    const text = await (revision === undefined ? exportRunningStack(api, stack) : exportRevision(api, stack, revision));
    const history = revision === undefined ? await ignoreNotFound(listRevisions(api, stack)) : undefined;
    const [last, success] = [history?.at(-1), history?.findLast(({ State }) => State === "succeeded")];
    if (last !== undefined && success !== undefined && last !== success)
      terminal.warn(
        `note: revision ${last.Number} has not succeeded, so the file may mix several revisions. To export the last success, run: skein stack export --revision ${success.Number} ${stack}\n`,
      );
    const { print } = terminal.isInteractive ? terminal : terminal.exact;
    if (await isViewer(api))
      print(
        "# The view role cannot read environment variable values or driver options. Fill them in before deploying.\n",
      );
    print(text);
    return 0;
  },
});
