import type { Whoami } from "../../model/api/responses.ts";

/** Completes a sentence that begins with a name: "has the role deploy in stack shop until 2027-03-23 07:00 UTC". */
export function rightsText({ Role, Stacks = [], Privileged, ExpiresAt }: Omit<Whoami, "Name">): string {
  const where = Stacks.length === 0 ? "" : ` in ${Stacks.length === 1 ? "stack" : "stacks"} ${Stacks.join(", ")}`;
  const more = Privileged ? ", with what gives root on nodes," : "";
  return `has the role ${Role}${where}${more}${ExpiresAt === undefined ? "" : ` until ${minuteOf(ExpiresAt)}`}`;
}

/** "2027-03-23 07:00 UTC" of an RFC 3339 time. */
function minuteOf(time: string): string {
  return `${time.slice(0, 16).replace("T", " ")} UTC`;
}
