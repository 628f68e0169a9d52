import { exportCompose } from "../../client/compose/export/stack.ts";
import { CliError } from "../../client/error.ts";
import { fetchReferencedNetworks } from "../../client/stack/networks.ts";
import { listStackServices } from "../../client/stack/services.ts";
import { command } from "../command.ts";
import { isViewer } from "./viewer.ts";

export const exportStack = command({
  usage: "stack export STACK",
  summary: "Export a running stack as a Compose file",
  about:
    "Print the current state of a stack as a Compose file, including changes made since the last deploy. Secrets and configs are declared " +
    "external, so their contents are not exported. The output also omits depends_on and the subnets of overlay networks.",
  examples: [
    ["skein stack export shop", "Show the running configuration"],
    ["skein stack export shop > compose.yml", "Recover a lost Compose file"],
  ],
  next: "skein stack deploy --dry-run -c FILE STACK",
  flags: {},
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, _values, [stack = ""]) => {
    const specs = (await listStackServices(api, stack)).map(({ Spec }) => Spec);
    if (specs.length === 0) throw new CliError(`nothing found in stack: ${stack}`);
    const { print } = terminal.isInteractive ? terminal : terminal.exact;
    if (await isViewer(api))
      print(
        "# The view role cannot read environment variable values or driver options. Fill them in before deploying.\n",
      );
    print(exportCompose(specs, await fetchReferencedNetworks(api, specs)));
    return 0;
  },
});
