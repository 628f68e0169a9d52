import { nanosPerUnit, parseDurationNanos } from "../../base/duration.ts";
import { CliError } from "../../client/error.ts";
import type { Whoami } from "../../model/api/responses.ts";
import type { AccessRole } from "../../model/cluster/access.ts";
import { validateGrantedStack } from "../../model/shared/access-name.ts";
import { boolFlag, type Flag, type FlagValues, parsedListFlag } from "../flag.ts";

/** Flags that set a grant's permissions and expiry. */
export const permissionFlags = {
  role: singleValueFlag('Role to grant ("view", "deploy", "admin")', "role", parseRole),
  stack: parsedListFlag(
    parseStack,
    "Restrict access to this stack, or to its previews with 'NAME--*' (can be repeated)",
    { placeholder: "name" },
  ),
  privileged: boolFlag("Allow the deploy role to use options that give root access to nodes, such as bind mounts"),
  expires: singleValueFlag("Time until the grant expires, such as 12h or 90d", "duration", parseLifetime),
};

/** Permissions in the format of `POST /skein/v1/access`. */
export interface Permissions {
  readonly Role: AccessRole;
  readonly Stacks?: readonly string[];
  readonly Privileged?: true;
  readonly ExpiresIn?: number;
}

/** Converts the flags to permissions. Throws if the role is missing or the flags conflict. */
export function parsePermissions(name: string, values: FlagValues<typeof permissionFlags>): Permissions {
  const { role, stack: stacks, privileged, expires } = values;
  if (role === undefined)
    throw new CliError(`a role is required for ${name}: specify --role view, deploy or admin`, 125);
  if (role === "admin" && stacks.length > 0)
    throw new CliError(
      "--stack cannot be used with --role admin, which applies to the whole swarm: use --role deploy",
      125,
    );
  if (role !== "deploy" && privileged === true)
    throw new CliError("--privileged can only be used with --role deploy", 125);
  return {
    Role: role,
    ...(stacks.length > 0 && { Stacks: stacks }),
    ...(privileged === true && { Privileged: true }),
    ...(expires !== undefined && { ExpiresIn: expires }),
  };
}

function singleValueFlag<Value>(
  help: string,
  placeholder: string,
  read: (text: string) => Value,
): Flag<Value | undefined> {
  return { help, placeholder, initial: undefined, read: (text) => read(text) };
}

const roles: readonly AccessRole[] = ["view", "deploy", "admin"];

function parseRole(text: string): AccessRole {
  const role = roles.find((known) => known === text);
  if (role === undefined) throw new CliError("must be view, deploy or admin");
  return role;
}

function parseStack(text: string): string {
  const problem = validateGrantedStack(text);
  if (problem !== undefined) throw new CliError(problem);
  return text;
}

/** Parses a duration to nanoseconds. Unlike Go durations, it may include days: "90d", "1d12h". */
export function parseLifetime(text: string): number {
  const [, days = "0", rest = ""] = /^(?:(\d{1,5})d)?(.*)$/s.exec(text) ?? [];
  const nanos = rest === "" ? 0 : parseDurationNanos(rest);
  const totalNanos = nanos === undefined || nanos < 0 ? 0 : Number(days) * 24 * (nanosPerUnit["h"] ?? 0) + nanos;
  if (totalNanos <= 0 || totalNanos > maxLifetimeNanos)
    throw new CliError("expected a duration such as 12h, 90d or 1d12h (maximum 36500d)");
  return totalNanos;
}

const maxLifetimeNanos = 36_500 * 24 * 3_600e9;

/**
 * Describes the permissions in a phrase that can be appended to a user name. Example: "has the role deploy in stack
 * shop until 2027-03-23 07:00 UTC".
 */
export function formatPermissions({ Role, Stacks = [], Privileged, ExpiresAt }: Omit<Whoami, "Name">): string {
  const scope = Stacks.length === 0 ? "" : ` in ${Stacks.length === 1 ? "stack" : "stacks"} ${Stacks.join(", ")}`;
  const privilegedNote = Privileged ? " (privileged)" : "";
  return `has the role ${Role}${scope}${privilegedNote}${ExpiresAt === undefined ? "" : ` until ${formatTimeToMinute(ExpiresAt)}`}`;
}

/** Formats an RFC 3339 time as "2027-03-23 07:00 UTC". */
function formatTimeToMinute(time: string): string {
  return `${time.slice(0, 16).replace("T", " ")} UTC`;
}
