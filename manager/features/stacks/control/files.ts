import { flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { getOwner } from "../../../../model/cluster/nested-stacks.ts";
import { listRouteReferences } from "../../../../model/http/claims.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { validateSecretOrConfigSpec } from "../../../../model/parse/secret-spec.ts";
import type { Config, Secret, SecretOrConfigSpec } from "../../../../model/service/secret.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { isSame } from "../../../../model/service/spec-equality.ts";
import { invalid } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { StackObjectChange } from "../../../../model/stack/api.ts";
import {
  fileKinds,
  getNextVersionName,
  groupVersions,
  rotatedLabel,
  toVersion,
} from "../../../../model/stack/file-versions.ts";
import { AuthorizationError } from "../../../authz/rbac/errors.ts";
import { isVisible } from "../../../authz/rbac/visible-view.ts";
import { isSameContent, type SecretOrConfigKind } from "../../../control/secret-config.ts";
import { isSameStackObject } from "../../../control/service/stack.ts";
import type { Draft } from "../../../store/draft.ts";
import { referenceKey } from "../../../store/index.ts";
import { findReferencedSecretOrConfig } from "../../../store/routes.ts";
import { describeForeignFile, withFileVersions } from "../file-references.ts";
import { listServices } from "../history.ts";
import { type Actor, type DeployRequest, executeAs, withSubject } from "./request.ts";

type FileRow = Secret | Config;

interface StoredFiles {
  /** Maps the `referenceKey` of a requested name to the name of the chosen version. */
  readonly names: Map<string, string>;
  readonly changes: StackObjectChange[];
  readonly warnings: string[];
}

export function* storeFiles(draft: Draft, request: DeployRequest, actor: Actor): Pausable<StoredFiles> {
  const stored: StoredFiles = { names: new Map(), changes: [], warnings: [] };
  const { id: stack, isResumed } = request;
  const used = new Set(yield* flatMapPausably(listServices(draft, stack), ({ spec }) => listFileKeys(spec)));
  const isForeign = ({ spec }: FileRow): boolean => ![stack, ""].includes(getOwner(spec.Labels));
  for (const kind of fileKinds.filter((each) => request[`${each}s`].length > 0)) {
    const families = groupVersions([...draft.all(kind)].filter((row) => isVisibleTo(actor, kind, row)));
    // After a rollback, the version in use is not the newest. A concurrent request can follow a stored part.
    const findVersion = (spec: SecretOrConfigSpec): FileRow | undefined => {
      const versions = families.get(spec.Name) ?? [];
      const equal = versions.filter((row) => isSameContent(row.spec, spec));
      const inUse = equal.findLast((row) => used.has(referenceKey(kind, row.spec.Name)));
      return inUse ?? equal.findLast((row) => isResumed === true || row === versions.at(-1));
    };
    for (const requested of request[`${kind}s`]) {
      yield;
      const foreign = families.get(requested.Name)?.find(isForeign);
      const needsCopy = foreign !== undefined && findVersion(requested) === undefined;
      const spec = needsCopy ? { ...requested, Name: `${stack}_${requested.Name}` } : requested;
      const [existing, versions = []] = [findVersion(spec), families.get(spec.Name)];
      const change = withSubject(`${kind} ${requested.Name}`, (): StackObjectChange => {
        if (needsCopy && (versions.some(isForeign) || request[`${kind}s`].some(({ Name }) => Name === spec.Name)))
          throw invalid("the name belongs to another stack: choose another name, or declare it as external");
        if (existing === undefined) return createVersion(draft, { kind, spec, newest: versions.at(-1) }, actor);
        return isForeign(existing)
          ? toChange(kind, existing.spec, "keep")
          : relabel(draft, { kind, spec, existing }, actor);
      });
      stored.names.set(referenceKey(kind, requested.Name), change.Name);
      stored.changes.push(change);
      if (foreign === undefined) continue;
      const copy = needsCopy ? change.Name : undefined;
      stored.warnings.push(describeForeignFile(`${kind} ${requested.Name}`, getOwner(foreign.spec.Labels), copy));
    }
  }
  return stored;
}

interface FileRequest {
  readonly kind: SecretOrConfigKind;
  readonly spec: SecretOrConfigSpec;
}

function createVersion(
  draft: Draft,
  { kind, spec, newest }: FileRequest & { readonly newest: FileRow | undefined },
  actor: Actor,
): StackObjectChange {
  const next = toVersion(spec, getNextVersionName(spec.Name, newest?.spec));
  validateSecretOrConfigSpec(kind, next);
  executeAs(draft, { kind: kind === "secret" ? "createSecret" : "createConfig", spec: next }, actor);
  return toChange(kind, next, "create", ...(newest === undefined ? [] : ["new content"]));
}

function relabel(
  draft: Draft,
  { kind, spec, existing }: FileRequest & { readonly existing: FileRow },
  actor: Actor,
): StackObjectChange {
  const Labels = rotatedLabel in existing.spec.Labels ? { ...spec.Labels, [rotatedLabel]: "deployed" } : spec.Labels;
  const update = { version: existing.meta.version, spec: toVersion({ ...spec, Labels }, existing.spec.Name) };
  if (isSame(update.spec.Labels, existing.spec.Labels)) return toChange(kind, update.spec, "keep");
  if (kind === "secret") executeAs(draft, { kind: "updateSecret", id: asId(existing.id), ...update }, actor);
  else executeAs(draft, { kind: "updateConfig", id: asId(existing.id), ...update }, actor);
  return toChange(kind, update.spec, "change", "labels");
}

function toChange(
  Kind: SecretOrConfigKind,
  { Name }: SecretOrConfigSpec,
  Effect: StackObjectChange["Effect"],
  ...Details: string[]
): StackObjectChange {
  return { Kind, Name, Effect, Details };
}

function isVisibleTo({ author: { caller } }: Actor, kind: SecretOrConfigKind, row: FileRow): boolean {
  return caller === undefined || isVisible(caller, kind, row);
}

interface FileUse {
  readonly kind: SecretOrConfigKind;
  readonly name: string;
  /** Absent for a route, which refers to a file only by name. */
  readonly id?: string;
}

export function listFileUses(spec: ServiceSpec): readonly FileUse[] {
  return [...listMountedFiles(spec.TaskTemplate), ...listRouteReferences(getServiceSettings(spec).routes)];
}

export function listMountedFiles({ ContainerSpec }: ServiceSpec["TaskTemplate"]): readonly FileUse[] {
  return [
    ...(ContainerSpec?.Secrets ?? []).map(
      ({ SecretName: name, SecretID: id }) => ({ kind: "secret", name, id }) as const,
    ),
    ...(ContainerSpec?.Configs ?? []).map(
      ({ ConfigName: name, ConfigID: id }) => ({ kind: "config", name, id }) as const,
    ),
  ];
}

function listFileKeys(spec: ServiceSpec): readonly string[] {
  return listFileUses(spec).map(({ kind, name }) => referenceKey(kind, name));
}

/** Hides the random IDs of files that only a dry run has created. The dashboard requires two dry runs to be equal. */
export function withoutDraftIds(draft: Draft, spec: ServiceSpec): ServiceSpec {
  const getId = (kind: SecretOrConfigKind, id: string): string => draft.get(kind, id)?.id ?? "new";
  const container = spec.TaskTemplate.ContainerSpec;
  const Secrets = container.Secrets?.map((each) => ({ ...each, SecretID: getId("secret", each.SecretID) }));
  const Configs = container.Configs?.map((each) => ({ ...each, ConfigID: getId("config", each.ConfigID) }));
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

/** Points the spec's mounts and routes at the chosen versions. A hidden object is reported like a missing object. */
export function resolveFiles(draft: Draft, spec: ServiceSpec, { names }: StoredFiles, actor: Actor): ServiceSpec {
  const getName = (kind: SecretOrConfigKind, name: string): string => names.get(referenceKey(kind, name)) ?? name;
  const serviceId = draft.serviceByName(spec.Name)?.id;
  return withFileVersions(spec, getName, (kind, name) => {
    const row = findReferencedSecretOrConfig(draft, { kind, name }) ?? draft.get(kind, name);
    // An admin may have mounted the file. The service's own command then decides what a deployer may change.
    const isMounted = (id: string): boolean =>
      draft.find("service", kind, id).some((user) => user.id === serviceId && isSameStackObject(user.spec, spec));
    if (row !== undefined && (isVisibleTo(actor, kind, row) || isMounted(row.id)))
      return { id: row.id, name: row.spec.Name };
    throw new AuthorizationError("INVALID", { reason: `${kind} not found: ${name}` });
  });
}
