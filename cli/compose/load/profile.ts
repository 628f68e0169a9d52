import type { Compose, Service } from "../schema/compose-file.ts";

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
    // Drop `profiles`, so that any tool that reads the printed file enables all of its services.
    services: Object.fromEntries(enabledServices.map(([name, { profiles: _, ...service }]) => [name, service])),
    disabled: Object.keys(all).filter((name) => !names.has(name)),
  };
}
