import { validateStackName } from "../../base/access-name.ts";
import { nanosPerUnit, parseDurationNanos } from "../../base/duration.ts";
import type { AccessRole } from "../../model/cluster/access.ts";
import { CliFailure } from "../failure.ts";
import { type Flag, parsedList, present, type Values } from "../flag.ts";

/** The flags that say what somebody may do, and until when. */
export const rightsFlags = {
  role: one("What they may do: view, deploy or admin", "role", parseRole),
  stack: parsedList(parseStack, "Only in this stack; repeat it for several", { placeholder: "name" }),
  privileged: present("With the role deploy: also what gives root on nodes, such as host mounts"),
  expires: one("End the access after this time, such as 12h or 90d", "duration", parseLifetime),
};

/** Rights as `POST /skein/v1/access` takes them. */
export interface Rights {
  readonly Role: AccessRole;
  readonly Stacks?: readonly string[];
  readonly Privileged?: true;
  readonly ExpiresIn?: number;
}

/** Throws for rights that do not fit together. */
export function rightsOf(name: string, values: Values<typeof rightsFlags>): Rights {
  const { role, stack: stacks, privileged, expires } = values;
  if (role === undefined) throw new CliFailure(`say what ${name} may do: --role view, deploy or admin`, 125);
  if (role === "admin" && stacks.length > 0)
    throw new CliFailure("--stack is not for admins, who may change the whole swarm: use --role deploy", 125);
  if (role !== "deploy" && privileged === true) throw new CliFailure("--privileged is for --role deploy alone", 125);
  return {
    Role: role,
    ...(stacks.length > 0 && { Stacks: stacks }),
    ...(privileged === true && { Privileged: true }),
    ...(expires !== undefined && { ExpiresIn: expires }),
  };
}

function one<Value>(help: string, placeholder: string, read: (text: string) => Value): Flag<Value | undefined> {
  return { help, placeholder, initial: undefined, read: (text) => read(text) };
}

const roles: readonly AccessRole[] = ["view", "deploy", "admin"];

function parseRole(text: string): AccessRole {
  const role = roles.find((known) => known === text);
  if (role === undefined) throw new CliFailure("must be view, deploy or admin");
  return role;
}

function parseStack(text: string): string {
  const problem = validateStackName(text);
  if (problem !== undefined) throw new CliFailure(problem);
  return text;
}

/** Nanoseconds of a duration that may have days, which Go's have not: "90d", "1d12h". */
function parseLifetime(text: string): number {
  const [, days = "0", rest = ""] = /^(?:(\d{1,5})d)?(.*)$/s.exec(text) ?? [];
  const nanos = rest === "" ? 0 : parseDurationNanos(rest);
  const all = nanos === undefined || nanos < 0 ? 0 : Number(days) * 24 * (nanosPerUnit["h"] ?? 0) + nanos;
  if (all <= 0 || all > lifetimeMax) throw new CliFailure("write it as 12h, 90d or 1d12h, up to 36500d");
  return all;
}

const lifetimeMax = 36_500 * 24 * 3_600e9;
