import type { Node } from "./node.ts";

/** Validates a named value. Returns an error message, or undefined if the value is valid. */
type Shape = (value: unknown, name: string) => string | undefined;

/**
 * Returns an error for the first field of the node that has the wrong type. Only fields used for planning are checked.
 * Older versions stored node descriptions without validation.
 */
export function misfitOf(node: Node): string | undefined {
  return nodeShape(node, "");
}

const ofType =
  (type: "string" | "number", what: string): Shape =>
  (value, name) =>
    typeof value === type ? undefined : `${name} is not ${what}`;

const text = ofType("string", "a string");
const number = ofType("number", "a number");

const optional =
  (shape: Shape): Shape =>
  (value, name) =>
    value === undefined ? undefined : shape(value, name);

const list =
  (shape: Shape): Shape =>
  (value, name) =>
    Array.isArray(value) ? first(value.map((one) => shape(one, `an entry of ${name}`))) : `${name} is not a list`;

const record =
  (shapeOf: (key: string) => Shape | undefined, keys: readonly string[] = []): Shape =>
  (value, name) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return `${name || "it"} is not an object`;
    const names = new Set([...keys, ...Object.keys(value)]);
    return first(
      [...names].map((key) => shapeOf(key)?.(Reflect.get(value, key), name === "" ? key : `${name}.${key}`)),
    );
  };

const object = (shapes: Readonly<Record<string, Shape>>): Shape =>
  record((key) => (Object.hasOwn(shapes, key) ? shapes[key] : undefined), Object.keys(shapes));

function first(misfits: readonly (string | undefined)[]): string | undefined {
  return misfits.find((misfit) => misfit !== undefined);
}

const labels = record(() => text);

const resource = object({
  NamedResourceSpec: optional(object({ Kind: text, Value: text })),
  DiscreteResourceSpec: optional(object({ Kind: text, Value: number })),
});

const nodeShape = object({
  role: text,
  slice: number,
  dataPathAddress: text,
  spec: object({ Labels: labels, Role: text, Availability: text }),
  status: object({ state: text, message: text, address: text, downSince: optional(number) }),
  description: optional(
    object({
      hostname: optional(text),
      architecture: optional(text),
      os: optional(text),
      nanoCpus: optional(number),
      memoryBytes: optional(number),
      genericResources: optional(list(resource)),
      engineLabels: optional(labels),
      encryption: optional(object({ problem: text })),
      plugins: optional(list(object({ type: text, name: text }))),
    }),
  ),
});
