import type { Compose, Service } from "./schema.ts";

interface Chosen {
  readonly services: Readonly<Record<string, Service>>;
  /** The names of services in inactive profiles. */
  readonly disabled: readonly string[];
}

/** Selects the services that have no profile or an active profile. "*" activates all profiles. */
export function enabledServices(all: NonNullable<Compose["services"]>, profiles: readonly string[]): Chosen {
  const isEnabled = ({ profiles: own = [] }: Service): boolean =>
    own.length === 0 || profiles.includes("*") || own.some((name) => profiles.includes(name));
  const chosen = Object.entries(all).filter(([, service]) => isEnabled(service));
  const names = new Set(chosen.map(([name]) => name));
  return {
    // Drop `profiles`, so that any tool that reads the printed file enables all of its services.
    services: Object.fromEntries(chosen.map(([name, { profiles: _, ...service }]) => [name, service])),
    disabled: Object.keys(all).filter((name) => !names.has(name)),
  };
}
