import type { Compose, Service } from "../schema/compose-file.ts";
import type { Diagnostics, Path } from "../source-location.ts";

interface ProfileSelection {
  readonly services: Readonly<Record<string, Service>>;
  /** The names of services in inactive profiles. */
  readonly disabled: readonly string[];
}

/** Selects the services that have no profile or an active profile. "*" activates all profiles. */
export function selectEnabledServices(
  all: NonNullable<Compose["services"]>,
  profiles: readonly string[],
): ProfileSelection {
  const isEnabled = ({ profiles: serviceProfiles = [] }: Service): boolean =>
    serviceProfiles.length === 0 || profiles.includes("*") || serviceProfiles.some((name) => profiles.includes(name));
  const enabledServices = Object.entries(all).filter(([, service]) => isEnabled(service));
  const names = new Set(enabledServices.map(([name]) => name));
  return {
    // Drop the `profiles` key, so that every service in the printed file is enabled when another tool reads that file.
    services: Object.fromEntries(enabledServices.map(([name, { profiles: _, ...service }]) => [name, service])),
    disabled: Object.keys(all).filter((name) => !names.has(name)),
  };
}

/** Discards the errors and warnings that concern only services in inactive profiles. */
export function discardInactiveFindings(diagnostics: Diagnostics, { services, disabled }: ProfileSelection): void {
  const [active, inactive] = [withBases(Object.keys(services), diagnostics), withBases(disabled, diagnostics)];
  // A mistake in `profiles` may be the reason why the service is inactive.
  const isRelevant = ([section, name, key]: Path): boolean =>
    section !== "services" || key === "profiles" || active.has(String(name)) || !inactive.has(String(name));
  const { errors, warnings, notes, harmless, findings } = diagnostics;
  for (const texts of [errors, warnings, notes])
    retain(texts, (text) => isRelevant(findings.get(text)?.location.path ?? []));
  retain(harmless, ({ location }) => isRelevant(location.path));
}

/** Returns the names, and the names of all services that those services extend. */
export function withBases(names: readonly string[], { bases }: Diagnostics): ReadonlySet<string> {
  const all = new Set(names);
  // The loop also visits the names that it adds.
  for (const name of all) for (const base of bases.get(name) ?? []) all.add(base);
  return all;
}

/** Filters in place, because every file refers to the same list. */
function retain<Item>(items: Item[], isKept: (item: Item) => boolean): void {
  for (const item of items.splice(0)) if (isKept(item)) items.push(item);
}
