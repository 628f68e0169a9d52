import { isDeepEqual } from "../../equal.ts";
import { dirname, resolve } from "../path.ts";
import type { Service } from "../schema/compose-file.ts";
import { attempt, childLocation, fail, type Path, type SourceLocation } from "../source-location.ts";
import { getValueAt, withValueAt } from "../tree.ts";
import { mergeService, omitReplacedPaths } from "./merge.ts";
import { consumeBudget } from "./parse-budget.ts";
import { openReferencedFile, readService } from "./read-file.ts";
import type { ParsedFile } from "./read-yaml.ts";

type Services = Readonly<Record<string, Service>>;

/** A file whose services can be extended. */
interface ExtendsSource {
  readonly file: ParsedFile;
  readonly find: (name: string) => Service | undefined;
  /**
   * The files that have been opened, by path. They are cached because hundreds of services may extend services from the
   * same file.
   */
  readonly opened: Map<string, ExtendsSource>;
}

const maxChainLength = 100;
/** The cost of copying one line of a service. It is charged to the parse budget, which is measured in characters. */
const budgetPerCopiedLine = 100;

/** Resolves `extends` for all services. As in docker compose, all keys are inherited, including profiles. */
export function resolveExtends(services: Services, file: ParsedFile, included: Services = {}): Services {
  const findService = (name: string): Service | undefined =>
    [services, included].find((candidates) => Object.hasOwn(candidates, name))?.[name];
  const origin: ExtendsSource = { file, find: findService, opened: new Map() };
  const entries = Object.entries(services).map(([name, service]) => {
    const resolved = attempt(getServiceLocation(name, origin), () => resolveService(service, name, origin, []));
    return [name, resolved ?? service] as const;
  });
  return Object.fromEntries(entries);
}

/** `ancestors` lists the services that extend this service, directly or indirectly. */
function resolveService(service: Service, name: string, origin: ExtendsSource, ancestors: readonly string[]): Service {
  const { extends: base, ...local } = service;
  if (base === undefined) return local;
  const location = childLocation(getServiceLocation(name, origin), "extends");
  const chain = [...ancestors, describeService(name, origin)];
  const baseSource = base.file === undefined ? origin : openExtendsSource(base.file, location, origin.opened);
  const baseName = base.service ?? fail(location, "service is required");
  const { bases } = location.source;
  bases.set(name, (bases.get(name) ?? new Set<string>()).add(baseName));
  if (chain.includes(describeService(baseName, baseSource))) {
    fail(
      location,
      `circular extends between services: ${[...chain, describeService(baseName, baseSource)].join(", ")}`,
    );
  }
  if (chain.length > maxChainLength) fail(location, `the extends chain is longer than ${maxChainLength} services`);
  const baseService =
    baseSource.find(baseName) ?? fail(location, `service "${baseName}" not found in ${baseSource.file.source.file}`);
  const inheritedCompose = { services: { [name]: resolveService(baseService, baseName, baseSource, chain) } };
  consumeBudget(location.source.budget, budgetPerCopiedLine * estimateLineCount(inheritedCompose.services[name] ?? {}));
  // An !override or !reset tag on a whole service discards that service's definition from earlier files. Values
  // inherited through `extends` are still kept.
  const replacedPaths = origin.file.source.replaced.filter((path) => path.length > 2);
  return removeDuplicates(
    mergeService(omitReplacedPaths(inheritedCompose, replacedPaths).services?.[name] ?? {}, local),
  );
}

const uniqueListPaths: readonly Path[] = [
  ["cap_add"],
  ["cap_drop"],
  ["deploy", "placement", "constraints"],
  ["deploy", "placement", "preferences"],
  ["deploy", "resources", "reservations", "generic_resources"],
];

/**
 * Removes duplicate list items. Duplicates occur when a service repeats an item that it also inherits. A duplicated GPU
 * reservation, for example, would reserve two GPUs.
 */
function removeDuplicates(service: Service): Service {
  return uniqueListPaths.reduce((resolved: Service, path) => {
    const items = getValueAt(resolved, path);
    if (!Array.isArray(items)) return resolved;
    const uniqueItems = items.filter((item, index) => items.findIndex((other) => isDeepEqual(other, item)) === index);
    return withValueAt(resolved, path, uniqueItems);
  }, service);
}

/** Opens the file that `extends` refers to. Relative paths inside that file are resolved against its own directory. */
function openExtendsSource(path: string, location: SourceLocation, opened: ExtendsSource["opened"]): ExtendsSource {
  const absolutePath = resolve(location.source.directory, path);
  const cachedSource = opened.get(absolutePath);
  if (cachedSource !== undefined) return cachedSource;
  const [file, second] = openReferencedFile(absolutePath, location, { directory: dirname(absolutePath) });
  if (file === undefined || second !== undefined)
    fail(location, `${path} has several YAML documents: move the extended service into a file with one document`);
  const services = new Map<string, Service | undefined>();
  const findService = (name: string): Service | undefined => {
    if (!services.has(name)) services.set(name, readService(file, name));
    return services.get(name);
  };
  const origin = { file, find: findService, opened };
  opened.set(absolutePath, origin);
  return origin;
}

/** Estimates the number of lines that `stack config` would print for the service. */
function estimateLineCount(service: Service): number {
  const counts = Object.values(service).map((value) =>
    typeof value === "object" ? Object.keys(value ?? {}).length : 1,
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

function getServiceLocation(name: string, { file }: ExtendsSource): SourceLocation {
  return { path: ["services", name], source: file.source };
}

function describeService(service: string, { file }: ExtendsSource): string {
  return `${service} in ${file.source.file}`;
}
