import { commands } from "./commands.ts";
import { formatColumns } from "./help.ts";

const sections: readonly (readonly [title: string, names: readonly string[]])[] = [
  [
    "Applications",
    ["stack", "service", "exec", "logs", "image", "network", "route", "ingress", "top", "port-forward", "dashboard"],
  ],
  ["Data", ["volume", "backup", "secret", "config"]],
  ["Servers", ["machine", "node", "swarm", "doctor", "alert", "takeover", "info"]],
  ["Access", ["login", "logout", "access", "audit", "context"]],
];

/** Formats the command list of `skein --help`. A command that is in no section is listed under "Other commands". */
export function formatCommandSections(): string {
  const listed = sections.flatMap(([, names]) => names);
  const others = Object.keys(commands).filter((name) => !listed.includes(name));
  // The descriptions of all sections start in the same column.
  const width = Math.max(...Object.keys(commands).map((name) => name.length));
  return [...sections, ["Other commands", others] as const]
    .map(([title, names]) => {
      const rows = names.map((name) => [`  ${name.padEnd(width)}`, commands[name]?.summary ?? ""] as const);
      return `${title}:\n${formatColumns(rows).join("\n")}`;
    })
    .join("\n\n");
}
