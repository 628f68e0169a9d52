import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { inspectEach, inspectFlags } from "../inspect-each.ts";

export const inspect = command({
  usage: "network inspect [OPTIONS] NETWORK [NETWORK...]",
  summary: "Display detailed information on one or more networks",
  about:
    "Display the settings of one or more networks as JSON. With --verbose, include the attached services and tasks.",
  examples: [
    ["skein network inspect backend", "Show the network's settings"],
    ["skein network inspect -v -f '{{json .Services}}' backend", "List the attached services"],
  ],
  next: "run 'skein network rm NAME' to remove an unused network",
  flags: {
    ...inspectFlags,
    scope: stringFlag('Network scope ("swarm", "local"), to choose between two networks with the same name'),
    verbose: boolFlag("Include attached services and tasks", "v"),
  },
  arguments: { min: 1 },
  run: (context, values, names) =>
    inspectEach(context, {
      names,
      fetch: (name) =>
        context.api.get(`/networks/${encodeURIComponent(name)}`, {
          scope: values.scope,
          verbose: values.verbose === true ? "true" : undefined,
        }),
      format: values.format,
    }),
});
