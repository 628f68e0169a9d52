import type { Whoami } from "../../model/api/responses.ts";

/** Formats the text that follows a user name: "has the role deploy in stack shop until 2027-03-23 07:00 UTC". */
export function rightsText({ Role, Stacks = [], Privileged, ExpiresAt }: Omit<Whoami, "Name">): string {
  const where = Stacks.length === 0 ? "" : ` in ${Stacks.length === 1 ? "stack" : "stacks"} ${Stacks.join(", ")}`;
  const more = Privileged ? " (privileged)" : "";
  return `has the role ${Role}${where}${more}${ExpiresAt === undefined ? "" : ` until ${minuteOf(ExpiresAt)}`}`;
}

/** Formats an RFC 3339 time as "2027-03-23 07:00 UTC". */
function minuteOf(time: string): string {
  return `${time.slice(0, 16).replace("T", " ")} UTC`;
}
