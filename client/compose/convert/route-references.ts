import { isHttpLabel } from "../../../model/http/route.ts";
import { splitRouteKey } from "../schema/skein-keys.ts";

type Labels = Readonly<Record<string, string>>;

/** A secret or config that an HTTP route uses. It does not have to be mounted in a container. */
export interface RouteReference {
  readonly kind: "secret" | "config";
  readonly name: string;
}

const referenceKinds: ReadonlyMap<string, RouteReference["kind"]> = new Map([
  ["tls", "secret"],
  ["auth", "secret"],
  ["maintenance", "config"],
  ["error-page", "config"],
]);

/** Parses a value such as "secret:NAME". `key` is a flattened `x-skein` key, such as "http.tls". */
export function parseRouteReference(key: string, value: string): RouteReference | undefined {
  const kind = referenceKinds.get(splitRouteKey(key)?.setting ?? "");
  return kind !== undefined && value.startsWith(`${kind}:`) ? { kind, name: value.slice(kind.length + 1) } : undefined;
}

/** Replaces the name of every secret and config in flattened `x-skein` keys. */
export function renameRouteReferences(keys: Labels, getName: (reference: RouteReference) => string): Labels {
  return Object.fromEntries(
    Object.entries(keys).map(([key, value]) => {
      const reference = parseRouteReference(key, value);
      return [key, reference === undefined ? value : `${reference.kind}:${getName(reference)}`];
    }),
  );
}

/** Returns the labels of a service's HTTP routes as flattened `x-skein` keys. */
export function toRouteKeys(labels: Labels): Labels {
  return Object.fromEntries(
    Object.entries(labels).flatMap(([label, value]) =>
      isHttpLabel(label) ? [[label.slice("skein.".length), value]] : [],
    ),
  );
}

/** Returns the secrets and configs that a service's HTTP route labels refer to. */
export function listLabelReferences(labels: Labels): readonly RouteReference[] {
  return Object.entries(toRouteKeys(labels)).flatMap(([key, value]) => parseRouteReference(key, value) ?? []);
}

/** Replaces the name of the service in every `forward-auth` value of flattened `x-skein` keys. */
export function renameAuthServices(keys: Labels, getName: (name: string) => string): Labels {
  return Object.fromEntries(
    Object.entries(keys).map(([key, value]) => [
      key,
      splitRouteKey(key)?.setting === "forward-auth" ? value.replace(/^[^/]+/, (name) => getName(name)) : value,
    ]),
  );
}
