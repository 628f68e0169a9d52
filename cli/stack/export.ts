import { command } from "../command.ts";
import { exportCompose } from "../compose/export.ts";
import { CliFailure } from "../failure.ts";
import { networksOf } from "./networks.ts";
import { stackServices } from "./put-services.ts";
import { isViewer } from "./viewer.ts";

export const exportStack = command({
  usage: "stack export STACK",
  summary: "Print what runs as a compose file",
  about:
    "Prints the stack's services as they are now, with all changes since the last deploy. Secrets and configs are external in " +
    "it, so it has none of their content. The order of depends_on and the subnets of overlays are not in it.",
  examples: [
    ["skein stack export shop", "see what runs"],
    ["skein stack export shop > compose.yml", "replace a file that was lost"],
  ],
  next: "skein stack deploy --dry-run -c FILE STACK",
  flags: {},
  arguments: { min: 1, max: 1 },
  run: async ({ api, terminal }, _values, [stack = ""]) => {
    const specs = (await stackServices(api, stack)).map(({ Spec }) => Spec);
    if (specs.length === 0) throw new CliFailure(`nothing found in stack: ${stack}`);
    const { print } = terminal.isInteractive ? terminal : terminal.exact;
    if (await isViewer(api))
      print("# The role view sees no values of variables and drivers' options: fill them in before a deploy.\n");
    print(exportCompose(specs, await networksOf(api, specs)));
    return 0;
  },
});
