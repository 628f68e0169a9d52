import type { Mount, ServiceSpec } from "../../../model/service/spec.ts";
import { CliError } from "../../error.ts";
import { compareStrings } from "../../text/strings.ts";
import type { LoadResult } from "../load/loader.ts";
import { listNotes, listWarnings } from "../report.ts";
import type { Compose, Service } from "../schema/compose-file.ts";
import type { FileObject } from "../schema/secret-config.ts";
import type { Volume } from "../schema/volume.ts";
import { addError, findLocation, note, type SourceLocation, warn } from "../source-location.ts";
import { formatFixes, selectFixes } from "./mount-advice.ts";
import { withMountedFilesDigest } from "./mounted-files.ts";
import { type ProjectFiles, planUpload, type Upload } from "./uploads.ts";

/* Decides what happens to each local mount: a bind mount whose source is a path on the client, such as ./nginx.conf. */

/** The cluster state that the decision depends on. */
export interface MountState {
  /** The specs of the stack's deployed services. */
  readonly specs: readonly ServiceSpec[];
  /** Whether the nodes have reported that the deployed bind mount cannot work. */
  readonly isBroken?: (spec: ServiceSpec, mount: Mount) => boolean;
  /** For a cluster with a single node, the sources that exist on that node. */
  readonly nodePaths?: ReadonlySet<string> | undefined;
}

interface LocalMountOptions {
  readonly stack: string;
  readonly project: ProjectFiles;
  /** Without a state, a mount that cannot be uploaded is only a warning, because a deploy may keep that mount. */
  readonly state?: MountState;
}

export function listLocalMounts({ services = {} }: Compose): readonly Volume[] {
  return Object.values(services)
    .flatMap(({ volumes = [] }) => volumes)
    .filter(({ localSource }) => localSource !== undefined);
}

/** Replaces local mounts with configs. Records an error for `checkStack` if a mount can be neither kept nor uploaded. */
export function convertLocalMounts(loaded: LoadResult, options: LocalMountOptions): LoadResult {
  const { compose, diagnostics } = loaded;
  const mounts = Object.entries(compose.services ?? {}).flatMap(([key, service]) =>
    listLocalMounts({ services: { service } }).map((volume): LocalMount => {
      const location = findLocation(diagnostics.files, ["services", key, "volumes"], volume);
      return { compose, key, volume, location, upload: tryPlanUpload(volume, service, options) };
    }),
  );
  if (mounts.length === 0) return loaded;
  const errorCount = diagnostics.errors.length;
  const outcomes = mounts.map((mount) => ({ ...mount, outcome: decideMount(mount, options) }));
  reportOutcomes(outcomes, options.state, diagnostics.errors.length > errorCount);
  const configs: Record<string, FileObject> = { ...compose.configs };
  const secrets: Record<string, FileObject> = { ...compose.secrets };
  const services = Object.entries(compose.services ?? {}).map(([key, service]): [string, Service] => {
    const own = outcomes.filter((mount) => mount.key === key);
    const references = [...(service.configs ?? [])];
    const secretReferences = [...(service.secrets ?? [])];
    const volumes = (service.volumes ?? []).flatMap((volume) => {
      const outcome = own.find((mount) => mount.volume === volume)?.outcome;
      if (outcome === undefined || outcome instanceof CliError) return [volume];
      Object.assign(configs, outcome.configs);
      references.push(...outcome.references);
      Object.assign(secrets, outcome.secrets);
      secretReferences.push(...outcome.secretReferences);
      return outcome.volumes;
    });
    const converted = {
      ...service,
      volumes,
      configs: references,
      ...(secretReferences.length > 0 && { secrets: secretReferences }),
    };
    const kept = own.filter(({ outcome }) => outcome === undefined);
    if (kept.length === 0) return [key, converted];
    return [key, withMountedFilesDigest(converted, digestMounts(kept, mounts, options), findSpec(key, options))];
  });
  return {
    ...loaded,
    compose: {
      ...compose,
      services: Object.fromEntries(services),
      configs,
      ...(Object.keys(secrets).length > 0 && { secrets }),
    },
    warnings: listWarnings(diagnostics),
    notes: listNotes(diagnostics),
  };
}

interface LocalMount {
  readonly compose: Compose;
  readonly key: string;
  readonly upload: Upload | CliError;
  readonly volume: Volume;
  readonly location: SourceLocation;
}

/** An upload, the reason why the mount is refused, or undefined if the bind mount stays in the service. */
type Outcome = Upload | CliError | undefined;

function findSpec(key: string, { stack, state }: LocalMountOptions): ServiceSpec | undefined {
  return state?.specs.find(({ Name }) => Name === `${stack}_${key}`);
}

function decideMount(mount: LocalMount, options: LocalMountOptions): Outcome {
  const { volume, location, upload } = mount;
  const { source = "", localSource } = volume;
  const { stack, state } = options;
  const spec = findSpec(mount.key, options);
  const deployedSource = spec && findDeployedSource(spec, volume, state);
  if (deployedSource === source) {
    const reason = `${localSource} is not uploaded, because the service already mounts ${source} from its node`;
    // On a single node that has the path, the mount is the same as with docker compose.
    if (state?.nodePaths?.has(source) !== true) warn(location, `${reason}: write that path to confirm this`);
    return undefined;
  }
  const wasUploaded = !(upload instanceof CliError) && spec !== undefined && usesUpload(spec, upload, stack);
  if (state?.nodePaths?.has(source) === true && !wasUploaded) {
    note(location, `${localSource} is mounted from the node, not uploaded, so a rollback does not restore its files`);
    return undefined;
  }
  if (deployedSource === undefined || volume.read_only === true) return upload;
  const reason = `the service mounts ${deployedSource} from its node, which may hold data`;
  addError(location, `${reason}: replace ${localSource} with that path to keep the mount`);
  return undefined;
}

function reportOutcomes(
  mounts: readonly (LocalMount & { readonly outcome: Outcome })[],
  state: MountState | undefined,
  hasErrors: boolean,
): void {
  const refuse = state === undefined ? warn : addError;
  const isSingleNode = state?.nodePaths !== undefined;
  // A mount that only reads a data directory must move to the same volume as the mount that writes to it.
  const dataSources = new Set(
    mounts.flatMap(({ volume, outcome }) =>
      outcome instanceof CliError && selectFixes(volume, outcome)[0] === "volume" ? [volume.source] : [],
    ),
  );
  const isRefused = hasErrors || (state !== undefined && mounts.some(({ outcome }) => outcome instanceof CliError));
  for (const { compose, volume, location, outcome } of mounts) {
    if (outcome === undefined) continue;
    const { localSource } = volume;
    if (volume.read_only === true && dataSources.has(volume.source)) {
      const fixes = formatFixes(["volume", "node path"], volume, compose, isSingleNode);
      refuse(location, `${localSource} is written through another mount. ${fixes}`);
    } else if (outcome instanceof CliError) {
      const fixes = formatFixes(selectFixes(volume, outcome), volume, compose, isSingleNode);
      refuse(location, `${localSource} ${outcome.message}, and the nodes cannot mount it. ${fixes}`);
    } else {
      for (const warning of outcome.warnings) warn(location, warning);
      for (const text of outcome.notes) note(location, text);
      // A user who fixes a refused mount should not also move the mounts that work to the nodes.
      if (isRefused && outcome.warnings.length + outcome.notes.length === 0)
        note(location, `${localSource} needs no change: it will be uploaded`);
    }
  }
}

/** Covers the files that a larger cluster would receive as uploads, except for files in a writable directory. */
function digestMounts(
  kept: readonly LocalMount[],
  all: readonly LocalMount[],
  { project, state }: LocalMountOptions,
): string | undefined {
  const isData = (path: string): boolean =>
    all.some(({ volume }) => volume.read_only !== true && path.startsWith(`${volume.source}/`));
  const files = kept
    .filter(({ volume }) => state?.nodePaths?.has(volume.source ?? ""))
    .flatMap(({ upload }) => (upload instanceof CliError ? [] : upload.files))
    .filter(({ path }) => !isData(path))
    .sort((left, right) => compareStrings(left.path, right.path));
  return files.length === 0 ? undefined : project.digest?.(files);
}

function tryPlanUpload(volume: Volume, service: Service, { stack, project }: LocalMountOptions): Upload | CliError {
  try {
    return planUpload(volume, { stack, service, project });
  } catch (error) {
    if (error instanceof CliError) return error;
    throw error;
  }
}

function findDeployedSource(spec: ServiceSpec, { target }: Volume, state: MountState | undefined): string | undefined {
  const mount = spec.TaskTemplate.ContainerSpec.Mounts?.find(
    ({ Type, Target }) => Type === "bind" && Target === target,
  );
  return mount === undefined || state?.isBroken?.(spec, mount) === true ? undefined : mount.Source;
}

/** Whether the deployed service has a version of one of the configs. */
function usesUpload(spec: ServiceSpec, { configs, secrets }: Upload, stack: string): boolean {
  const { Configs = [], Secrets = [] } = spec.TaskTemplate.ContainerSpec;
  const names = [...Configs.map(({ ConfigName }) => ConfigName), ...Secrets.map(({ SecretName }) => SecretName)];
  return Object.keys({ ...configs, ...secrets }).some((key) =>
    names.some((name) => name.startsWith(`${stack}_${key}`)),
  );
}
