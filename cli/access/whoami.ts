import { command } from "../command.ts";
import { stringFlag } from "../flag.ts";
import { printTemplate } from "../template/list.ts";
import { formatPermissions } from "./permissions.ts";

export const whoami = command({
  usage: "access whoami [OPTIONS]",
  summary: "Show the current user and permissions",
  about: "Show the user name and permissions that the managers apply to your requests.",
  examples: [
    ["skein access whoami", "Show your user name and role"],
    ["skein access whoami --format '{{.Role}}'", "Show only the role"],
  ],
  flags: { format: stringFlag("Format output: 'json' or a Go template such as '{{.Role}}'", "f") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, { format }) => {
    const identity = await api.get("/skein/v1/access/whoami");
    if (format === undefined) terminal.printLine(`${identity.Name} ${formatPermissions(identity)}`);
    else printTemplate(terminal, format === "json" ? "{{json .}}" : format, identity);
    return 0;
  },
});
