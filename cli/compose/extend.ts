import { dirname, resolve } from "node:path/posix";
import { isDeepStrictEqual } from "node:util";
import { spend } from "./effort.ts";
import { mergedService } from "./merge.ts";
import { attempt, fail, inside, type Path, type Place } from "./place.ts";
import { openNamed, readService } from "./read-file.ts";
import type { Read } from "./read-yaml.ts";
import type { Service } from "./schema.ts";
import { valueAt, withValueAt } from "./tree.ts";
import { withoutReplaced } from "./without-replaced.ts";

type Services = Readonly<Record<string, Service>>;

/** A file whose services can be extended. */
interface Origin {
  readonly file: Read;
  readonly find: (name: string) => Service | undefined;
  /** A cache of opened files by path, because hundreds of services may extend services from one file. */
  readonly opened: Map<string, Origin>;
}

const chainMax = 100;
/** The budget cost of copying one line of a service, in characters. */
const copyEffort = 100;

/** Resolves `extends` for all services. As in docker compose, all keys are inherited, including profiles. */
export function withExtended(services: Services, file: Read): Services {
  const find = (name: string): Service | undefined => (Object.hasOwn(services, name) ? services[name] : undefined);
  const origin: Origin = { file, find, opened: new Map() };
  const entries = Object.entries(services).map(([name, service]) => {
    const whole = attempt(placeOf(name, origin), () => extended(service, name, origin, []));
    return [name, whole ?? service] as const;
  });
  return Object.fromEntries(entries);
}

/** `above` lists the services that extend this service, directly or indirectly. */
function extended(service: Service, name: string, origin: Origin, above: readonly string[]): Service {
  const { extends: base, ...own } = service;
  if (base === undefined) return own;
  const place = inside(placeOf(name, origin), "extends");
  const waiting = [...above, nameOf(name, origin)];
  const from = base.file === undefined ? origin : originAt(base.file, place, origin.opened);
  const wanted = base.service ?? fail(place, "service is required");
  if (waiting.includes(nameOf(wanted, from))) {
    fail(place, `circular extends between services: ${[...waiting, nameOf(wanted, from)].join(", ")}`);
  }
  if (waiting.length > chainMax) fail(place, `the extends chain is longer than ${chainMax} services`);
  const found = from.find(wanted) ?? fail(place, `service "${wanted}" not found in ${from.file.source.file}`);
  const inherited = { services: { [name]: extended(found, wanted, from, waiting) } };
  spend(place.source.effort, copyEffort * linesOf(inherited.services[name] ?? {}));
  // A tag on the whole service applies to earlier files, not to the extended service.
  const replaced = origin.file.source.replaced.filter((path) => path.length > 2);
  return withoutTwins(mergedService(withoutReplaced(inherited, replaced).services?.[name] ?? {}, own));
}

const sets: readonly Path[] = [
  ["cap_add"],
  ["cap_drop"],
  ["deploy", "placement", "constraints"],
  ["deploy", "placement", "preferences"],
  ["deploy", "resources", "reservations", "generic_resources"],
];

/** Removes list items that both services define. Otherwise an inherited GPU reservation would reserve two GPUs. */
function withoutTwins(service: Service): Service {
  return sets.reduce((whole: Service, path) => {
    const items = valueAt(whole, path);
    if (!Array.isArray(items)) return whole;
    const single = items.filter((item, index) => items.findIndex((other) => isDeepStrictEqual(other, item)) === index);
    return withValueAt(whole, path, single);
  }, service);
}

/** Relative paths in another file are resolved against that file's directory. */
function originAt(path: string, place: Place, opened: Origin["opened"]): Origin {
  const absolute = resolve(place.source.directory, path);
  const known = opened.get(absolute);
  if (known !== undefined) return known;
  const file = openNamed(absolute, place, { directory: dirname(absolute) });
  const services = new Map<string, Service | undefined>();
  const find = (name: string): Service | undefined => {
    if (!services.has(name)) services.set(name, readService(file, name));
    return services.get(name);
  };
  const origin = { file, find, opened };
  opened.set(absolute, origin);
  return origin;
}

/** Estimates the number of lines that `stack config` would print for the service. */
function linesOf(service: Service): number {
  const counts = Object.values(service).map((value) =>
    typeof value === "object" ? Object.keys(value ?? {}).length : 1,
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

function placeOf(name: string, { file }: Origin): Place {
  return { path: ["services", name], source: file.source };
}

function nameOf(service: string, { file }: Origin): string {
  return `${service} in ${file.source.file}`;
}
