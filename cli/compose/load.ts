import { resolve } from "node:path/posix";
import { CliFailure } from "../failure.ts";
import { withKey } from "../text/words.ts";
import { checkDependencies, withJobs, withoutAbsent } from "./depends-on.ts";
import { interpolate } from "./interpolate.ts";
import { withoutLinks } from "./link.ts";
import { type Notes, newNotes, type Path, type Place, placeOf, type Setting } from "./place.ts";
import { answeredPorts } from "./port.ts";
import { enabledServices } from "./profile.ts";
import { readProject } from "./project.ts";
import { type Read, readYaml } from "./read-yaml.ts";
import type { Compose, Service } from "./schema.ts";

export interface ComposeInput extends Setting {
  /** In -c order, so later files win. `path` is absolute, and defaults to `name` resolved against the directory. */
  readonly files: readonly { readonly name: string; readonly path?: string; readonly text: string }[];
  /** The stack name. Defaults to the `name` in the files. */
  readonly stack?: string | undefined;
  /** The active profiles. A service with profiles is loaded only if one of them is active. */
  readonly profiles?: readonly string[];
}

export interface Loaded {
  readonly compose: Compose;
  /** Services that are defined in the files but belong to inactive profiles. */
  readonly disabled: readonly string[];
  readonly warnings: readonly string[];
  /** Source locations, errors and warnings for the files. */
  readonly notes: Notes;
}

/**
 * Merges compose files, converts them to long syntax and validates them. All errors are reported at once, with their
 * locations.
 */
export function loadCompose(input: ComposeInput): Loaded {
  const notes = newNotes();
  const files = input.files.map(({ name, path = resolve(input.directory, name), text }) =>
    readYaml({ name, path, text }, { ...input, ...notes }),
  );
  const stack = input.stack ?? files.map(nameIn).findLast((name) => name !== undefined);
  const variables = { ...input.variables, ...withKey("COMPOSE_PROJECT_NAME", stack) };
  const whole = readProject(files.map(({ value, source }) => ({ value, source: { ...source, variables } })));
  failWith(notes);
  const { services, disabled } = enabledServices(withoutFiles(whole.services ?? {}), input.profiles ?? []);
  const joined = joinedServices(services, disabled, notes);
  failWith(notes);
  return { compose: { ...whole, services: joined }, disabled, warnings: [...new Set(notes.warnings)], notes };
}

/** Throws a CliError that lists all recorded errors, if there are any. */
export function failWith({ problems }: Notes): void {
  if (problems.length > 0) throw new CliFailure([...new Set(problems)].join("\n"));
}

type Services = NonNullable<Compose["services"]>;

/** Resolves the settings that span services or files: links, port addresses and dependencies. */
function joinedServices(services: Services, disabled: readonly string[], notes: Notes): Services {
  const placeIn = (name: string, ...path: Path): Place => placeOf(notes.files, ["services", name, ...path]);
  const linked = withoutLinks({ services, disabled, placeOf: (name) => placeIn(name, "links") });
  const entries = Object.entries(linked).map(([name, { ports, ...service }]): [string, Service] => {
    if (ports === undefined) return [name, service];
    const answered = answeredPorts(ports, (port) => placeOf(notes.files, ["services", name, "ports"], port));
    return [name, { ...service, ports: answered }];
  });
  const whole = Object.fromEntries(entries);
  checkDependencies(whole, disabled, placeIn);
  return withJobs(withoutAbsent(whole));
}

/** Reads the stack name from the file. This happens first, because variables may refer to the name. */
function nameIn({ value, source }: Read): string | undefined {
  if (typeof value !== "object" || value === null || !("name" in value)) return undefined;
  const name = interpolate(value.name, { path: ["name"], source });
  return typeof name === "string" && name !== "" ? name : undefined;
}

/** Inlines the contents of `env_file` and `label_file`. Values in the compose file take precedence. */
function withoutFiles(services: Services): Services {
  const entries = Object.entries(services).map(([name, service]): [string, Service] => {
    const { env_file, label_file, ...rest } = service;
    const environment = { ...env_file, ...rest.environment };
    const labels = { ...label_file, ...rest.labels };
    return [name, { ...rest, ...someOf({ environment, labels }) }];
  });
  return Object.fromEntries(entries);
}

/** Drops empty mappings. */
function someOf<Mappings extends Readonly<Record<string, object>>>(mappings: Mappings): Partial<Mappings> {
  const entries = Object.entries(mappings).filter(([, mapping]) => Object.keys(mapping).length > 0);
  return Object.fromEntries(entries) as Partial<Mappings>; // A subset of the same entries.
}
