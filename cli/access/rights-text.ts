import type { Whoami } from "../../model/api/responses.ts";

/** Formats the text that follows a user name: "has the role deploy in stack shop until 2027-03-23 07:00 UTC". */
export function formatPermissions({ Role, Stacks = [], Privileged, ExpiresAt }: Omit<Whoami, "Name">): string {
  const scope = Stacks.length === 0 ? "" : ` in ${Stacks.length === 1 ? "stack" : "stacks"} ${Stacks.join(", ")}`;
  const privilegedNote = Privileged ? " (privileged)" : "";
  return `has the role ${Role}${scope}${privilegedNote}${ExpiresAt === undefined ? "" : ` until ${formatMinute(ExpiresAt)}`}`;
}

/** Formats an RFC 3339 time as "2027-03-23 07:00 UTC". */
function formatMinute(time: string): string {
  return `${time.slice(0, 16).replace("T", " ")} UTC`;
}
