import { isBase64 } from "../../base/bytes.ts";
import type { Privileges } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { invalidField } from "./invalid-field.ts";

/** Throws INVALID if the profile does not match the mode, or if no engine could parse it. */
export function validateSeccomp(seccomp: Privileges["Seccomp"]): void {
  const { Mode = "default", Profile = "" } = seccomp ?? {};
  if ((Mode === "custom") !== (Profile !== "")) {
    throw invalid('ContainerSpec: Seccomp.Profile must be set if and only if Seccomp.Mode is "custom"');
  }
  if (!isBase64(Profile)) throw invalid("ContainerSpec: Seccomp.Profile must be standard base64");
  if (Profile === "") return;
  const { defaultAction, syscalls } = parseProfile(atob(Profile));
  const rules: readonly unknown[] = Array.isArray(syscalls) ? syscalls : [];
  for (const action of [defaultAction, ...rules.map((rule) => (isObject(rule) ? rule["action"] : undefined))]) {
    if (action !== undefined && !(typeof action === "string" && seccompActions.has(action))) {
      throw invalidField("action in Seccomp.Profile", String(action), `one of ${[...seccompActions].join(", ")}`);
    }
  }
}

function parseProfile(text: string): Readonly<Record<string, unknown>> {
  try {
    const profile: unknown = JSON.parse(text);
    if (isObject(profile)) return profile;
  } catch {
    // Invalid JSON is rejected below.
  }
  throw invalid("ContainerSpec: Seccomp.Profile must be a base64-encoded JSON object");
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const seccompActions: ReadonlySet<string> = new Set(
  ["KILL", "KILL_PROCESS", "KILL_THREAD", "TRAP", "ERRNO", "TRACE", "ALLOW", "LOG", "NOTIFY"].map(
    (suffix) => `SCMP_ACT_${suffix}`,
  ),
);
