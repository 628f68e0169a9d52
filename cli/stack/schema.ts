import { createComposeSchema } from "../../client/compose/schema/json-schema.ts";
import { command } from "../command.ts";

export const schema = command({
  usage: "stack schema",
  summary: "Print the JSON Schema of x-skein",
  about: "Print a JSON Schema with which an editor completes and checks the x-skein settings of a compose file.",
  examples: [
    ["skein stack schema > skein.schema.json", "Save the schema next to the compose file"],
    ["skein stack schema | jq '.definitions.route.properties | keys'", "List the settings of an HTTP route"],
  ],
  next: "add '# yaml-language-server: $schema=skein.schema.json' to the compose file",
  flags: {},
  arguments: { min: 0, max: 0 },
  run: async ({ terminal }) => {
    terminal.print(`${JSON.stringify(createComposeSchema(), undefined, 2)}\n`);
    return 0;
  },
});
