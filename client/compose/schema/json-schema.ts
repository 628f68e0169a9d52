import { routeSettings } from "../../../model/labels/table/route.ts";
import { serviceLabels } from "../../../model/labels/table/service.ts";
import type { Declaration, ValueType } from "../../../model/labels/table/value-types.ts";

/* Describes `x-skein` for editors. The schema accepts every valid file, and leaves ranges and conflicts to the deploy. */

type Schema = Readonly<Record<string, unknown>>;
type Entry = readonly [key: string, schema: Schema];

const scalar = { type: ["string", "number", "boolean"] };
/** `!reset` has a null value. */
const unresolved: readonly Schema[] = [{ type: "string", pattern: "\\$" }, { type: "null" }];
const yamlForms: Readonly<Record<NonNullable<ValueType<unknown>["yaml"]>, Schema>> = {
  boolean: { type: "string", pattern: "^([YyNn]|[Yy][Ee][Ss]|[Nn][Oo]|[Oo][Nn]|[Oo][Ff]{2}|T(rue|RUE)|F(alse|ALSE))$" },
  list: { type: "array", items: scalar },
  arguments: { type: "array", items: scalar },
  headers: { type: "object", additionalProperties: { type: [...scalar.type, "null"] } },
};

/** Returns a JSON Schema of a compose file, which checks only `x-skein`. */
export function createComposeSchema(): Schema {
  const service = { type: ["object", "null"], properties: { "x-skein": { $ref: "#/definitions/x-skein" } } };
  const route = describeMapping(Object.entries(routeSettings).map(([key, each]) => [key, describeRouteSetting(each)]));
  const routes = { ...route, additionalProperties: { $ref: "#/definitions/route" } };
  const labels = Object.entries<Declaration>(serviceLabels).flatMap(([label, declaration]): readonly Entry[] =>
    [label.slice("skein.".length), declaration.alias ?? []].flat().map((key) => [key, describeValue(declaration)]),
  );
  // A route's name cannot be listed, so a key with dots gets no completion there.
  const http: Entry = ["http", { ...routes, patternProperties: { "\\.": {} } }];
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "Skein's settings in a compose file",
    type: "object",
    properties: { services: { type: ["object", "null"], additionalProperties: service } },
    definitions: { "x-skein": { ...describeMapping([...labels, http]), patternProperties: { "^http\\.": {} } }, route },
  };
}

/** A key with dots can be written as it is, or be split into nested keys at any dot. */
function describeMapping(entries: readonly Entry[]): Schema {
  const keys = new Set(
    entries.flatMap(([key]) => key.split(".").map((_, at, parts) => parts.slice(0, at + 1).join("."))),
  );
  const properties = [...keys].map((key): Entry => {
    const own = entries.find(([each]) => each === key)?.[1];
    const children = entries.flatMap(([each, schema]): readonly Entry[] =>
      each.startsWith(`${key}.`) ? [[each.slice(key.length + 1), schema]] : [],
    );
    if (own === undefined) return [key, describeMapping(children)];
    return [
      key,
      children.length === 0 ? own : { description: own["description"], anyOf: [own, describeMapping(children)] },
    ];
  });
  return { type: ["object", "null"], properties: Object.fromEntries(properties), additionalProperties: false };
}

function describeRouteSetting(declaration: Declaration & { readonly isRemovable?: boolean }): Schema {
  const value = describeValue(declaration, declaration.isRemovable ? [{ enum: ["off", "inherit"] }] : []);
  // A mapping is a route that has the name of a setting.
  return { description: value["description"], anyOf: [value, { type: "object", required: ["host"] }] };
}

function describeValue({ type, description, ...declaration }: Declaration, others: readonly Schema[] = []): Schema {
  const { choices, pattern, yaml } = type;
  const anyOf = [
    ...(choices ? [{ enum: choices.includes("true") ? [...choices, true, false] : choices }] : []),
    ...(pattern ? [{ type: ["string", "number"], pattern: pattern.source }] : []),
    ...(choices || pattern ? [] : [scalar]),
    ...(yaml ? [yamlForms[yaml]] : []),
    ...others,
    ...unresolved,
  ];
  return { description, ...(declaration.default !== undefined && { default: declaration.default }), anyOf };
}
