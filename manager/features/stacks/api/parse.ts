import { invalid } from "../../../../base/error.ts";
import { asObject, asString } from "../../../../base/json.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { NetworkSpec } from "../../../../model/network/network.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../../../model/parse/network-spec.ts";
import {
  boundedString,
  count,
  type Field,
  flag,
  keepZero,
  list,
  objectSchema,
  text,
} from "../../../../model/parse/schema.ts";
import { parseSecretOrConfigSpec, validateSecretOrConfigSpec } from "../../../../model/parse/secret-spec.ts";
import { parseServiceSpec } from "../../../../model/parse/service-spec.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import {
  messageLengthMax,
  type StackContent,
  type StackDeployRequest,
  type StackRollbackRequest,
  type StackServiceRequest,
} from "../../../../model/stack/api.ts";
import type { NamedLabels } from "../../../../model/stack/spec.ts";
import { withTaskNetworks } from "../../../api/convert/adjust-spec.ts";
import { withSubject } from "../control/request.ts";

export type ParsedContent = StackContent<ServiceSpec, NetworkSpec>;

const names = list(boundedString(255));

/** Uses the parser of the object's own route, and names the object in errors. */
function embed<Value>(kind: string, parse: (json: unknown) => Value): Field<Value> {
  const read = (value: unknown, path: string): Value =>
    withSubject(`${kind} ${asString(asObject(value)["Name"]).slice(0, 255) || path}`, () => parse(value));
  return { expected: "an object", expectedPlural: "objects", read };
}

const contentFields = {
  Services: list(
    objectSchema<StackServiceRequest<ServiceSpec>>(
      {
        Spec: embed("service", (json) => withTaskNetworks(parseServiceSpec(json))),
        DependsOn: names,
        RegistryAuth: text,
        DeployLabels: names,
        TagImage: flag,
        Built: flag,
      },
      { defaults: { Spec: parseServiceSpec({ TaskTemplate: { ContainerSpec: {} } }) } },
    ),
  ),
  Networks: list(embed("network", parseNetworkSpec)),
  Secrets: list(embed("secret", parseSecretOrConfigSpec)),
  Configs: list(embed("config", parseSecretOrConfigSpec)),
};
const optionFields = { Message: boundedString(messageLengthMax), DryRun: flag, TimeoutMs: keepZero(count) };

export const contentSchema = objectSchema<ParsedContent>(contentFields, { defaults: {} });

export const deploySchema = objectSchema<StackDeployRequest<ServiceSpec, NetworkSpec>>(
  {
    ...contentFields,
    ...optionFields,
    Parts: names,
    Atomic: flag,
    Prune: flag,
    Keep: objectSchema<NonNullable<StackDeployRequest["Keep"]>>(
      { Services: names, Networks: names, Secrets: names, Configs: names },
      { defaults: {} },
    ),
    StackNames: names,
  },
  { defaults: {} },
);

export const rollbackSchema = objectSchema<StackRollbackRequest>(
  { ...optionFields, To: keepZero(count) },
  { defaults: {} },
);

/** Joins the parts of a request, and checks everything that does not depend on the cluster state, except for service specs. */
export function joinContent(stack: string, parts: readonly ParsedContent[]): Required<ParsedContent> {
  const Services = parts.flatMap((part) => part.Services ?? []);
  const Networks = parts.flatMap((part) => part.Networks ?? []);
  const Secrets = parts.flatMap((part) => part.Secrets ?? []);
  const Configs = parts.flatMap((part) => part.Configs ?? []);
  const serviceNames = new Set(Services.map(({ Spec }) => Spec.Name));
  if (serviceNames.has("")) throw invalid("Services: each entry needs a Spec with a Name");
  if (serviceNames.size < Services.length) throw invalid("Services: each name may appear only once");
  for (const { Spec, DependsOn = [] } of Services) {
    requireStackLabel(stack, "service", Spec);
    const unknown = DependsOn.find((name) => !serviceNames.has(name));
    if (unknown !== undefined)
      throw invalid(`service ${Spec.Name}: DependsOn: ${unknown} is not a service of this request`);
  }
  for (const spec of Networks) {
    requireStackLabel(stack, "network", spec);
    withSubject(`network ${spec.Name}`, () => validateNetworkSpec(spec));
  }
  for (const [kind, specs] of [
    ["secret", Secrets],
    ["config", Configs],
  ] as const) {
    for (const spec of specs) {
      requireStackLabel(stack, kind, spec);
      withSubject(`${kind} ${spec.Name}`, () => validateSecretOrConfigSpec(kind, spec));
    }
  }
  return { Services, Networks, Secrets, Configs };
}

function requireStackLabel(stack: string, kind: string, { Name, Labels }: NamedLabels): void {
  if (Labels[stackLabel] !== stack) throw invalid(`${kind} ${Name}: label ${stackLabel} must be "${stack}"`);
}
