import { SkeinError } from "../../base/error.ts";
import { validateServiceSpec } from "../../model/parse/service-check.ts";
import { parseServiceSpec } from "../../model/parse/service-spec.ts";
import { validateSchedulingSettings } from "../../model/service/scheduling-check.ts";
import { parseConstraints } from "../../scheduler/constraint.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import type { Path } from "./place.ts";

interface Refusal {
  readonly reason: string;
  /** The path of the offending key within the service. */
  readonly path: Path;
}

/** Runs the managers' validators that need only the spec. Returns undefined if the spec is valid. */
export function refusalOf(sent: ServiceSpec): Refusal | undefined {
  try {
    const spec = parseServiceSpec(sent);
    validateServiceSpec(spec);
    validateSchedulingSettings(spec, parseConstraints);
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    const [, path = []] = places.find(([pattern]) => pattern.test(error.message)) ?? [];
    return { reason: error.message, path };
  }
}

/** Maps the container spec fields that appear in validation errors to compose keys. */
const keysOfFields = [
  ["Command", "entrypoint"],
  ["Env", "environment"],
  ["Dir", "working_dir"],
  ["User", "user"],
  ["Groups", "group_add"],
  ["Hostname", "hostname"],
  ["StopSignal", "stop_signal"],
  ["CapabilityAdd", "cap_add"],
  ["CapabilityDrop", "cap_drop"],
  ["Ulimits", "ulimits"],
  ["Sysctls", "sysctls"],
  ["OomScoreAdj", "oom_score_adj"],
  ["Hosts", "extra_hosts"],
  ["DNSConfig", "dns"],
  ["Isolation", "isolation"],
] as const;

const places: readonly (readonly [said: RegExp, path: Path])[] = [
  [/valid repository\/tag/, ["image"]],
  [/^container label|has no effect on containers/, ["labels"]],
  [/label skein\./, ["deploy", "labels"]],
  [/^constraint |^(?:key|value) '/, ["deploy", "placement", "constraints"]],
  [/^expanding Hostname/, ["hostname"]],
  [/^expanding Env/, ["environment"]],
  [/^expanding mount/, ["volumes"]],
  [/^invalid (?:cpu|memory) value .*Limits/, ["deploy", "resources", "limits"]],
  [/^invalid (?:cpu|memory) value .*Reservations/, ["deploy", "resources", "reservations"]],
  [/^TaskSpec: .*LogDriver/, ["logging"]],
  [/^ContainerSpec: (?:invalid (?:bind |volume )?mount|duplicate mount)/, ["volumes"]],
  ...keysOfFields.map(([field, key]) => [new RegExp(`^ContainerSpec: (?:invalid )?${field}\\b`), [key]] as const),
];
