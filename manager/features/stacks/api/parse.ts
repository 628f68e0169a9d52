import { assertPresent } from "../../../../base/assert.ts";
import { asObject, asString } from "../../../../base/json.ts";
import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import type { NetworkSpec } from "../../../../model/network/network.ts";
import { parseNetworkSpec, validateNetworkSpec } from "../../../../model/parse/network-spec.ts";
import { previewOptionsSchema } from "../../../../model/parse/preview-options.ts";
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
import { invalid } from "../../../../model/shared/error.ts";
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

export type ParsedContent = Required<StackContent<ServiceSpec, NetworkSpec>>;

/** Each function parses one object, so that `parseContent` can pause between the objects. */
type DeferredContent = { readonly [Key in keyof ParsedContent]?: readonly (() => ParsedContent[Key][number])[] };

const names = list(boundedString(255));

/** Uses the parser of the object's own route, and names the object in errors. */
function embed<Value>(kind: string, parse: (json: unknown) => Value): Field<Value> {
  const read = (value: unknown, path: string): Value =>
    withSubject(`${kind} ${asString(asObject(value)["Name"]).slice(0, 255) || path}`, () => parse(value));
  return { expected: "an object", expectedPlural: "objects", read };
}

function deferredList<Item>(item: Field<Item>): Field<readonly (() => Item)[]> {
  const { expected, expectedPlural } = item;
  const read = (value: unknown, path: string) => (): Item => assertPresent(item.read(value, path), path);
  return list({ expected, expectedPlural, read });
}

const contentFields = {
  Services: deferredList(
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
  Networks: deferredList(embed("network", parseNetworkSpec)),
  Secrets: deferredList(embed("secret", parseSecretOrConfigSpec)),
  Configs: deferredList(embed("config", parseSecretOrConfigSpec)),
};
const optionFields = { Message: boundedString(messageLengthMax), DryRun: flag, TimeoutMs: keepZero(count) };

export const contentSchema = objectSchema<DeferredContent>(contentFields, { defaults: {} });

export type DeployDocument = Omit<StackDeployRequest, keyof DeferredContent> & DeferredContent;

export const deploySchema = objectSchema<DeployDocument>(
  {
    ...contentFields,
    ...optionFields,
    Parts: names,
    Atomic: keepZero(flag),
    Prune: flag,
    Keep: objectSchema<NonNullable<StackDeployRequest["Keep"]>>(
      { Services: names, Networks: names, Secrets: names, Configs: names },
      { defaults: {} },
    ),
    StackNames: names,
    Preview: previewOptionsSchema,
    Takeover: objectSchema<NonNullable<StackDeployRequest["Takeover"]>>(
      { Project: boundedString(512), NodeID: boundedString(255), IsInferred: flag },
      { defaults: { Project: "", NodeID: "" } },
    ),
  },
  { defaults: {} },
);

export const rollbackSchema = objectSchema<StackRollbackRequest>(
  { ...optionFields, To: keepZero(count), Keep: names, Exact: flag },
  { defaults: {} },
);

export function* parseContent(content: DeferredContent): Pausable<ParsedContent> {
  const parseAll = <Item>(items: readonly (() => Item)[] = []): Pausable<Item[]> =>
    mapPausably(items, (read) => read());
  return {
    Services: yield* parseAll(content.Services),
    Networks: yield* parseAll(content.Networks),
    Secrets: yield* parseAll(content.Secrets),
    Configs: yield* parseAll(content.Configs),
  };
}

/** Joins the parts of a request, and checks everything that does not depend on the cluster state, except for service specs. */
export function* joinContent(stack: string, parts: readonly ParsedContent[]): Pausable<ParsedContent> {
  const Services = parts.flatMap((part) => part.Services);
  const Networks = parts.flatMap((part) => part.Networks);
  const Secrets = parts.flatMap((part) => part.Secrets);
  const Configs = parts.flatMap((part) => part.Configs);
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
    yield;
  }
  for (const [kind, specs] of [
    ["secret", Secrets],
    ["config", Configs],
  ] as const) {
    for (const spec of specs) {
      requireStackLabel(stack, kind, spec);
      withSubject(`${kind} ${spec.Name}`, () => validateSecretOrConfigSpec(kind, spec));
      yield;
    }
  }
  return { Services, Networks, Secrets, Configs };
}

function requireStackLabel(stack: string, kind: string, { Name, Labels }: NamedLabels): void {
  if (Labels[stackLabel] !== stack) throw invalid(`${kind} ${Name}: label ${stackLabel} must be "${stack}"`);
}
