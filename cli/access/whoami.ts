import type { Whoami } from "../../model/api/responses.ts";
import { command } from "../command.ts";
import { text } from "../flag.ts";
import { printTemplate } from "../template/list.ts";
import { rightsText } from "./rights-text.ts";

export const whoami = command({
  usage: "access whoami [OPTIONS]",
  summary: "Show who you are to the managers, and what you may do",
  about: "Shows the name and the rights with which the managers see this command's requests.",
  examples: [
    ["skein access whoami", "in a sentence"],
    ["skein access whoami --format '{{.Role}}'", "one field"],
  ],
  flags: { format: text("json, or a Go template such as '{{.Role}}'", "f") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, { format }) => {
    const found = await api.get<Whoami>("/skein/v1/access/whoami");
    if (format === undefined) terminal.printLine(`${found.Name} ${rightsText(found)}`);
    else printTemplate(terminal, format === "json" ? "{{json .}}" : format, found);
    return 0;
  },
});
