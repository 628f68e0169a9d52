import type { Node } from "../../../model/node/node.ts";

/** Validates a named value. Returns an error message, or undefined if the value is valid. */
type Validator = (value: unknown, name: string) => string | undefined;

/**
 * Returns an error for the first field of the node that has the wrong type. Only fields used for planning are checked.
 */
export function findSchemaViolation(node: Node): string | undefined {
  return validateNode(node, "");
}

const createTypeValidator =
  (type: "string" | "number", expected: string): Validator =>
  (value, name) =>
    typeof value === type ? undefined : `${name} is not ${expected}`;

const text = createTypeValidator("string", "a string");
const number = createTypeValidator("number", "a number");

const optional =
  (validate: Validator): Validator =>
  (value, name) =>
    value === undefined ? undefined : validate(value, name);

const list =
  (validate: Validator): Validator =>
  (value, name) =>
    Array.isArray(value)
      ? findFirstViolation(value.map((entry) => validate(entry, `an entry of ${name}`)))
      : `${name} is not a list`;

const record =
  (getValidator: (key: string) => Validator | undefined, keys: readonly string[] = []): Validator =>
  (value, name) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return `${name || "it"} is not an object`;
    const names = new Set([...keys, ...Object.keys(value)]);
    return findFirstViolation(
      [...names].map((key) => getValidator(key)?.(Reflect.get(value, key), name === "" ? key : `${name}.${key}`)),
    );
  };

const object = (validators: Readonly<Record<string, Validator>>): Validator =>
  record((key) => (Object.hasOwn(validators, key) ? validators[key] : undefined), Object.keys(validators));

function findFirstViolation(violations: readonly (string | undefined)[]): string | undefined {
  return violations.find((violation) => violation !== undefined);
}

const labels = record(() => text);

const resource = object({
  NamedResourceSpec: optional(object({ Kind: text, Value: text })),
  DiscreteResourceSpec: optional(object({ Kind: text, Value: number })),
});

const validateNode = object({
  role: text,
  slice: number,
  dataPathAddress: text,
  spec: object({ Labels: labels, Role: text, Availability: text }),
  status: object({ state: text, message: text, address: text, downSince: optional(number) }),
  conditions: optional(list(object({ kind: text, since: number, detail: text, state: text }))),
  recentDowns: optional(list(number)),
  description: optional(
    object({
      hostname: optional(text),
      architecture: optional(text),
      os: optional(text),
      nanoCpus: optional(number),
      memoryBytes: optional(number),
      genericResources: optional(list(resource)),
      unreachablePeers: optional(list(text)),
      hungDisks: optional(list(text)),
      readOnlyDisks: optional(list(text)),
      lossyPeers: optional(list(text)),
      engineLabels: optional(labels),
      encryption: optional(object({ problem: text, unreachedPeers: optional(list(text)) })),
      plugins: optional(list(object({ type: text, name: text }))),
    }),
  ),
});
