import { isDeepStrictEqual } from "node:util";
import type { ContainerSpec } from "../api/service-spec.ts";
import { warn } from "./place.ts";
import { listOf, type Shape, text } from "./shape.ts";

type Privileges = NonNullable<ContainerSpec["Privileges"]>;

const known: Readonly<Record<string, Privileges>> = {
  "no-new-privileges": { NoNewPrivileges: true },
  "no-new-privileges:true": { NoNewPrivileges: true },
  "no-new-privileges:false": { NoNewPrivileges: false },
  "seccomp:unconfined": { Seccomp: { Mode: "unconfined" } },
  "apparmor:unconfined": { AppArmor: { Mode: "disabled" } },
  "label:disable": { SELinuxContext: { Disable: true } },
};

/** Parses `security_opt` in docker run syntax. Options that services do not support are ignored with a warning. */
export const securityOptions: Shape<Privileges> = (value, place) => {
  const options = listOf((item, at) => {
    const option = known[text(item, at).replace("=", ":")];
    if (option === undefined) warn(at, `ignored: services support only ${Object.keys(known).join(", ")}`);
    return option ?? {};
  })(value, place);
  return Object.fromEntries(options.flatMap((option) => Object.entries(option)));
};

/** Converts privileges back to compose syntax. */
export function writtenSecurity(privileges: Privileges): readonly string[] {
  const given = Object.entries(privileges).map((entry) => Object.fromEntries([entry]));
  const words = Object.entries(known).filter(([, option]) => given.some((one) => isDeepStrictEqual(one, option)));
  return words.map(([word]) => word).filter((word) => word.includes(":"));
}
