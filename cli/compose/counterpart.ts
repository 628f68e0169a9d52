import { attempt, fail, inside, type Path, type Place, whereIs } from "./place.ts";
import { cpus, memory, pids } from "./quantity.ts";
import { count } from "./shape.ts";
import { valueAt, withValueAt } from "./tree.ts";

/** Service keys that are shorthand for a key under `deploy`. */
export const shortKeys = {
  scale: count,
  cpus,
  mem_limit: memory,
  mem_reservation: memory,
  pids_limit: pids,
};

const counterparts: Readonly<Record<string, Path>> = {
  scale: ["deploy", "replicas"],
  cpus: ["deploy", "resources", "limits", "cpus"],
  mem_limit: ["deploy", "resources", "limits", "memory"],
  mem_reservation: ["deploy", "resources", "reservations", "memory"],
  pids_limit: ["deploy", "resources", "limits", "pids"],
};

/** Returns the canonical path of a service key. A shorthand key maps to its path under `deploy`. */
export function counterpartOf(path: Path): Path {
  return counterparts[String(path[0])] ?? path;
}

/** Moves a service's shorthand keys under `deploy`. Conflicting values cause an error that shows both locations. */
export function withoutShortKeys(service: object, place: Place): object {
  const given = Object.entries(service);
  const isShort = (key: string): boolean => Object.hasOwn(counterparts, key);
  let whole: object = Object.fromEntries(given.filter(([key]) => !isShort(key)));
  for (const [key, value] of given.filter(([key]) => isShort(key))) {
    const path = counterpartOf([key]);
    const other = valueAt(whole, path);
    if (other === undefined) whole = withValueAt(whole, path, value);
    else if (Number(other) !== Number(value)) attempt(place, () => failDifferent(key, path, place));
  }
  return whole;
}

function failDifferent(key: string, path: Path, place: Place): never {
  const other = whereIs({ ...place, path: [...place.path, ...path] });
  return fail(inside(place, key), `conflicts with ${path.join(".")} at ${other}: specify only one of them`);
}
