import type { ContainerSpec } from "../../api/service-spec.ts";
import { isDeepEqual } from "../../equal.ts";
import { addError, noteHarmless } from "../source-location.ts";
import { listOf, type Parser, text } from "./parsers.ts";

type Privileges = NonNullable<ContainerSpec["Privileges"]>;

const supportedOptions: Readonly<Record<string, Privileges>> = {
  "no-new-privileges": { NoNewPrivileges: true },
  "no-new-privileges:true": { NoNewPrivileges: true },
  "no-new-privileges:false": { NoNewPrivileges: false },
  "seccomp:unconfined": { Seccomp: { Mode: "unconfined" } },
  "apparmor:unconfined": { AppArmor: { Mode: "disabled" } },
  "label:disable": { SELinuxContext: { Disable: true } },
};

/** The engine's defaults, and an option that only lifts a restriction. A container is no less confined without them. */
const dispensableOptions: readonly string[] = ["apparmor:docker-default", "seccomp:builtin", "systempaths:unconfined"];

/** Parses `security_opt` in docker run syntax. */
export const securityOptions: Parser<Privileges> = (value, location) => {
  const options = listOf((item, at) => {
    const input = text(item, at).replace("=", ":");
    const option = supportedOptions[input];
    if (dispensableOptions.includes(input)) noteHarmless(at, `security_opt: ${input}`);
    else if (option === undefined)
      addError(at, `not supported by services: remove this option, or use ${Object.keys(supportedOptions).join(", ")}`);
    return option ?? {};
  })(value, location);
  return Object.fromEntries(options.flatMap((option) => Object.entries(option)));
};

/** Converts privileges back to compose syntax. */
export function serializeSecurityOptions(privileges: Privileges): readonly string[] {
  const input = Object.entries(privileges).map((entry) => Object.fromEntries([entry]));
  const matches = Object.entries(supportedOptions).filter(([, option]) =>
    input.some((item) => isDeepEqual(item, option)),
  );
  return matches.map(([word]) => word).filter((word) => word.includes(":"));
}
