import { CliError } from "../../error.ts";
import { optionalField } from "../../text/strings.ts";
import { resolve } from "../path.ts";
import { listErrors, listNotes, listWarnings } from "../report.ts";
import { withDefaultContext } from "../schema/build.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import {
  checkDependencies,
  convertCompletionDependenciesToJobs,
  dropAbsentDependencies,
} from "../schema/depends-on.ts";
import { isUnsupportedKeyError } from "../schema/keys.ts";
import { selectPublishablePorts } from "../schema/port.ts";
import { hasDisabledOptions, omitDisabledOptions } from "../schema/skein-keys.ts";
import {
  addError,
  createDiagnostics,
  type Diagnostics,
  findLocation,
  type LoadContext,
  type Path,
  type SourceLocation,
  warn,
} from "../source-location.ts";
import { checkContainerNames } from "./container-name.ts";
import { replaceDotsInNetworkKeys, replaceDotsInServiceKeys } from "./dotted-keys.ts";
import { interpolate, isUnsetVariableWarning } from "./interpolate.ts";
import { convertLinksToAliases } from "./link.ts";
import { discardInactiveFindings, selectEnabledServices } from "./profile.ts";
import { readProject } from "./project.ts";
import { type ParsedFile, readYaml } from "./read-yaml.ts";
import { omitUnavailableFiles } from "./unused-files.ts";

export interface ComposeInput extends LoadContext {
  /**
   * The compose files in the order of the -c flags. Later files override earlier files. `path` is the absolute path. If
   * it is omitted, `name` is resolved relative to `directory`.
   */
  readonly files: readonly { readonly name: string; readonly path?: string; readonly text: string }[];
  /** The stack name. Defaults to the `name` in the files. */
  readonly stack?: string | undefined;
  /** The active profiles. If a service lists profiles, it is loaded only if one of its profiles is active. */
  readonly profiles?: readonly string[];
  /** The warnings from reading the variables. */
  readonly warnings?: readonly string[];
  /** Leaves unsupported keys to `checkStack`, which reports them together with all other necessary edits. */
  readonly defersUnsupportedKeys?: boolean;
}

export interface LoadResult {
  readonly compose: Compose;
  /** The project directory. */
  readonly directory: string;
  /** Services that are defined in the files but belong to inactive profiles. */
  readonly disabled: readonly string[];
  readonly warnings: readonly string[];
  /** The remarks that need no attention. */
  readonly notes: readonly string[];
  /** The file's `name`, if the stack's name is a normalized form of it. */
  readonly writtenName?: string;
  /** Source locations, errors and warnings for the files. */
  readonly diagnostics: Diagnostics;
}

/**
 * Merges compose files, converts them to long syntax and validates them. All errors are reported at once, with their
 * locations.
 */
export function loadCompose(input: ComposeInput): LoadResult {
  const diagnostics = { ...createDiagnostics(), warnings: [...(input.warnings ?? [])] };
  const files = input.files.flatMap(({ name, path = resolve(input.directory, name), text }) =>
    readYaml({ name, path, text }, { ...input, ...diagnostics }),
  );
  const { name: stack, written } = input.stack === undefined ? selectStackName(files, input) : { name: input.stack };
  const variables = { ...input.variables, ...optionalField("COMPOSE_PROJECT_NAME", stack) };
  const mergedProject = readProject(files.map(({ value, source }) => ({ value, source: { ...source, variables } })));
  const selection = selectEnabledServices(
    withBuildContexts(inlineEnvAndLabelFiles(mergedProject.services ?? {})),
    input.profiles ?? [],
  );
  const { disabled } = selection;
  discardInactiveFindings(diagnostics, selection);
  throwIfUnreadable(diagnostics, input);
  const services = resolveCrossServiceSettings(selection.services, disabled, diagnostics);
  throwIfUnreadable(diagnostics, input);
  const defaultName = optionalField("name", input.stack === undefined ? stack : undefined);
  const compose = replaceDotsInNetworkKeys(
    checkContainerNames({ ...mergedProject, ...defaultName, services }, diagnostics),
  );
  const hasInactiveParts = disabled.length > 0 || Object.values(selection.services).some(hasDisabledOptions);
  const project = {
    compose: hasInactiveParts ? omitUnavailableFiles(compose, diagnostics) : compose,
    disabled,
  };
  return {
    ...replaceDotsInServiceKeys(project, diagnostics),
    ...optionalField("writtenName", written === stack ? undefined : written),
    directory: input.directory,
    warnings: listWarnings(diagnostics),
    notes: listNotes(diagnostics),
    diagnostics,
  };
}

/** Throws a CliError that lists all recorded errors, if there are any, after `warnings`. */
export function throwIfErrors(diagnostics: Diagnostics, warnings: readonly string[] = []): void {
  if (diagnostics.errors.length === 0) return;
  throw new CliError([...warnings.map((warning) => `warning: ${warning}`), ...listErrors(diagnostics)].join("\n"));
}

/** An unset variable is a likely cause of an invalid value, so the error includes those warnings. */
function throwIfUnreadable(diagnostics: Diagnostics, { defersUnsupportedKeys }: ComposeInput): void {
  if (diagnostics.errors.every((error) => defersUnsupportedKeys === true && isUnsupportedKeyError(error))) return;
  throwIfErrors(diagnostics, listWarnings(diagnostics).filter(isUnsetVariableWarning));
}

type Services = NonNullable<Compose["services"]>;

/** Resolves the settings that span services or files: links, route options, port addresses and dependencies. */
function resolveCrossServiceSettings(
  services: Services,
  disabled: readonly string[],
  diagnostics: Diagnostics,
): Services {
  const locate = (name: string, ...path: Path): SourceLocation =>
    findLocation(diagnostics.files, ["services", name, ...path]);
  const linkedServices = convertLinksToAliases({ services, disabled, locate: (name) => locate(name, "links") });
  const entries = Object.entries(linkedServices).map(([name, linked]): [string, Service] => {
    const { ports, ...service } = omitDisabledOptions(linked);
    if (service.entrypoint?.length === 0 && (service.command ?? []).length === 0)
      warn(locate(name, "entrypoint"), "ignored: to clear the image's entrypoint, also set command");
    if (ports === undefined) return [name, service];
    const publishablePorts = selectPublishablePorts(ports, (port) =>
      findLocation(diagnostics.files, ["services", name, "ports"], port),
    );
    return [name, { ...service, ports: publishablePorts }];
  });
  const mergedProject = Object.fromEntries(entries);
  checkDependencies(mergedProject, disabled, locate);
  return convertCompletionDependenciesToJobs(dropAbsentDependencies(mergedProject));
}

interface StackName {
  readonly name: string | undefined;
  readonly written?: string;
}

/** Docker Compose prefers the variable to the files. That would move the deploys of an existing stack to a new stack,
 * and the file's name could send a staging deploy to production. */
function selectStackName(files: readonly ParsedFile[], { variables }: ComposeInput): StackName {
  const variable = variables["COMPOSE_PROJECT_NAME"] || undefined;
  const named = files
    .map((file) => ({ source: file.source, name: readStackName(file) }))
    .findLast(({ name }) => name !== undefined);
  if (named?.name === undefined) return { name: variable };
  // Docker Compose's rules for project names, so that a project finds its volumes again.
  const name =
    named.name
      .toLowerCase()
      .replace(/[^a-z0-9_-]/g, "")
      .replace(/^[_-]+/, "") || named.name;
  if (variable !== undefined && variable !== name)
    addError(
      { path: ["name"], source: named.source },
      `the stack could be ${name} or ${variable}, which is the value of COMPOSE_PROJECT_NAME: pass the stack name to "skein stack deploy", or remove this key`,
    );
  return { name, written: named.name };
}

/**
 * Reads the stack name from the file. The name is read before the rest of the file is interpolated, because other
 * values may refer to it as COMPOSE_PROJECT_NAME.
 */
function readStackName({ value, source }: ParsedFile): string | undefined {
  if (typeof value !== "object" || value === null || !("name" in value)) return undefined;
  const name = interpolate(value.name, { path: ["name"], source });
  return typeof name === "string" && name !== "" ? name : undefined;
}

/** Inlines the contents of `env_file` and `label_file`. Values in the compose file take precedence. */
function inlineEnvAndLabelFiles(services: Services): Services {
  const entries = Object.entries(services).map(([name, service]): [string, Service] => {
    const { env_file, label_file, ...rest } = service;
    const environment = { ...env_file, ...rest.environment };
    const labels = { ...label_file, ...rest.labels };
    return [name, { ...rest, ...omitEmptyMappings({ environment, labels }) }];
  });
  return Object.fromEntries(entries);
}

function withBuildContexts(services: Services): Services {
  const entries = Object.entries(services).map(([name, service]): [string, Service] => [
    name,
    service.build === undefined ? service : { ...service, build: withDefaultContext(service.build) },
  ]);
  return Object.fromEntries(entries);
}

/** Drops the entries whose value is an empty mapping. */
function omitEmptyMappings<Mappings extends Readonly<Record<string, object>>>(mappings: Mappings): Partial<Mappings> {
  const entries = Object.entries(mappings).filter(([, mapping]) => Object.keys(mapping).length > 0);
  // The cast is safe, because the result has a subset of the original entries.
  return Object.fromEntries(entries) as Partial<Mappings>;
}
