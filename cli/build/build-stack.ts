import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { type LoadResult, throwIfErrors } from "../../client/compose/load/loader.ts";
import type { Compose } from "../../client/compose/schema/compose-file.ts";
import { addError, formatLocation } from "../../client/compose/source-location.ts";
import { CliError } from "../../client/error.ts";
import type { BuiltImage } from "../../client/stack/request.ts";
import { enforceStrict } from "../../client/stack/warnings.ts";
import { withTag } from "../../client/text/image.ts";
import type { Node } from "../../model/api/responses.ts";
import type { ImageSummary } from "../../model/image/api.ts";
import { splitPreviewStack } from "../../model/shared/preview.ts";
import type { Context } from "../command.ts";
import { findLocalDocker, type LocalDocker, type LocalImage } from "../image/local/docker.ts";
import { previewPush, pushChangedImage } from "../image/push-image.ts";
import { listImages } from "../image/store.ts";
import { exportsCache, toBuildCommand } from "./command-line.ts";
import { checkBuild, choosePlatforms, findMissingSource, type ImageBuild, listBuilds, mergeBuilds } from "./plan.ts";

export interface BuildOptions {
  readonly stack: string;
  /** If true, the images are built but not pushed. */
  readonly isDryRun: boolean;
  readonly skipsBuild: boolean;
  readonly strict?: boolean | undefined;
}

/** The built images, keyed by normalized image name. */
export type BuiltImages = ReadonlyMap<string, BuiltImage>;

/** Builds a stack's images, and then pushes them. A failed build therefore changes nothing in the cluster. */
export async function buildStack(context: Context, loaded: LoadResult, options: BuildOptions): Promise<BuiltImages> {
  const { stack } = options;
  const { compose } = loaded;
  const stored = await listImages(context.api, stack);
  const declared = listBuilds(loaded, stack);
  const selected = declared.filter((build) => shouldBuild(context, build, { ...options, stored }));
  const builds = mergeBuilds(selected);
  for (const build of builds) checkBuild(build, compose);
  throwIfErrors(loaded.diagnostics);
  // Each build that was skipped without --no-build has printed a note.
  if (!options.skipsBuild) enforceStrict(options, declared.length - selected.length);
  const images = new Map<string, BuiltImage>();
  if (builds.length === 0) return images;
  const [docker, nodes] = await Promise.all([findLocalDocker(context), context.api.get<readonly Node[]>("/nodes")]);
  const localImagesByName = new Map<string, readonly LocalImage[]>();
  const temporaryTags: string[] = [];
  try {
    const planned = builds.map((build) => ({ build, platforms: choosePlatforms(build, { stack, compose, nodes }) }));
    for (const { build, platforms } of planned) {
      if (localImagesByName.has(build.name)) continue;
      // Services with the same build section, such as an application and its worker, need only one build.
      const names = planned
        .filter((other) => isDeepStrictEqual([other.build.section, other.platforms], [build.section, platforms]))
        .map((other) => other.build.name);
      const built = await buildImage(context, build, { stack, names, docker, platforms, compose, temporaryTags });
      for (const name of names) localImagesByName.set(name, built);
    }
    for (const [name, variants] of localImagesByName) {
      const request = { docker, name, stack, images: variants, stored, defersTag: true };
      const { platforms, ...pushed } = await (options.isDryRun ? previewPush : pushChangedImage)(context, request);
      images.set(name, {
        ...pushed,
        platforms: platforms.map(({ OS: os, Architecture: architecture }) => ({ os, architecture })),
      });
    }
  } finally {
    await docker.removeTags(temporaryTags, { keepsCache: splitPreviewStack(stack) === undefined });
  }
  return images;
}

/**
 * Decides whether to build an image. If the image cannot be built but the compose file gives it a name, it is deployed
 * without a build. This is allowed because compose files are often copied to a server without the source code. Records
 * an error if no image is available.
 */
function shouldBuild(
  { terminal }: Context,
  { name, section, isNamed, locate }: ImageBuild,
  { skipsBuild, stored }: BuildOptions & { readonly stored: readonly ImageSummary[] },
): boolean {
  const isStored = stored.some(({ Tags }) => Tags.includes(name));
  if (skipsBuild) {
    if (!isNamed && !isStored)
      addError(locate(), `the cluster has no image ${name}: deploy without --no-build to build and push it`);
    return false;
  }
  const missingPath = findMissingSource(section);
  if (missingPath === undefined) return true;
  const cause = `${missingPath} does not exist` as const;
  const fix = "correct the path, or use --no-build to keep the pushed image";
  // A pushed image has the code of an earlier build. Any other named image comes from its registry, as in Docker Compose.
  if (isNamed && !isStored)
    terminal.warn(`note: ${formatLocation(locate())} ${name} is pulled instead of built: ${cause}\n`);
  else addError(locate(), `cannot build ${name}, because ${cause}: ${fix}`);
  return false;
}

interface BuildSettings {
  readonly stack: string;
  /** All names of the image. */
  readonly names: readonly string[];
  readonly docker: LocalDocker;
  readonly platforms: readonly string[];
  readonly compose: Compose;
  /** The temporary tag of each build is appended to this array. The caller removes the tags after the push. */
  readonly temporaryTags: string[];
}

const cacheExportHint =
  "cache_to needs Docker Buildx, and a builder that can export a cache. If Docker reports that cache export is not supported, run `docker buildx create --use`.";

const emulationHint =
  'The nodes have another CPU architecture than this computer. If Docker reports "exec format error", build on a computer with their architecture, or install QEMU (on Debian and Ubuntu: apt-get install qemu-user-static).';

function formatMissingEngineHint({ host }: LocalDocker): string {
  return `Docker Engine at ${host} does not respond. Start it, or build on another computer by setting SKEIN_BUILD_HOST=ssh://USER@HOST.`;
}

function isForeignPlatform(platform: string | undefined): boolean {
  return platform !== undefined && platform.split("/")[1] !== (process.arch === "x64" ? "amd64" : process.arch);
}

/** Builds each platform separately, because Docker's classic image store cannot hold a multi-platform image. */
async function buildImage(
  { terminal, environment }: Context,
  { service, section }: ImageBuild,
  { stack, names, docker, platforms, compose, temporaryTags }: BuildSettings,
): Promise<readonly LocalImage[]> {
  const images: LocalImage[] = [];
  const name = names.join(", ");
  for (const platform of platforms.length > 0 ? platforms : [undefined]) {
    const subject = platform === undefined ? name : `${name} for ${platform}`;
    const tags = [...names, ...(section.tags ?? [])].map((tag) =>
      platforms.length > 1 ? withPlatformSuffix(tag, platform ?? "") : tag,
    );
    terminal.printLine(`Building ${subject}`);
    // Find the result by a tag that only this build writes. The image's own name may still refer to a previous build,
    // or to a concurrent build of another checkout.
    const temporaryTag = `skein-build:${randomBytes(8).toString("hex")}`;
    temporaryTags.push(temporaryTag);
    // Nothing else removes the image of a preview from the engine that has built it, which may be a server's engine.
    if (splitPreviewStack(stack) !== undefined) temporaryTags.push(...tags.filter((tag) => tag.startsWith(stack)));
    const command = toBuildCommand(section, {
      tags: [...tags, temporaryTag],
      platform,
      secrets: compose.secrets,
      environment,
      hasBuilderAlias: docker.hasBuilderAlias(),
    });
    const exitCode = await docker.runAttached(command.args, command);
    if (exitCode !== 0) {
      const hints = (await docker.isRunning())
        ? [exportsCache(section) && cacheExportHint, isForeignPlatform(platform) && emulationHint]
        : [formatMissingEngineHint(docker)];
      const hint = hints.flatMap((text) => (text === false ? [] : [`\n${text}`])).join("");
      throw new CliError(
        `failed to build ${subject} (service ${service}): docker build exited with code ${exitCode}; nothing was deployed${hint}`,
      );
    }
    const image = await docker.inspect(temporaryTag).catch((error: unknown) => {
      if (!(error instanceof CliError && /no such image/i.test(error.message))) throw error;
      throw new CliError(
        `failed to build ${subject} (service ${service}): the builder did not load the image into Docker at ${docker.host}; nothing was deployed. Unset DOCKER_BUILDKIT, and set BUILDX_BUILDER to a builder that \`docker buildx ls\` lists`,
      );
    });
    const architecture = platform?.split("/")[1] ?? image.Architecture;
    if (image.Architecture !== architecture) {
      throw new CliError(
        `failed to build ${subject}: Docker built it for the wrong architecture (${image.Architecture}); install Docker Buildx, and use a base image that exists for ${platform}`,
      );
    }
    images.push(image);
  }
  return images;
}

/** Turns "app:v2" into "app:v2-linux-arm64". */
function withPlatformSuffix(tag: string, platform: string): string {
  return `${withTag(tag)}-${platform.replaceAll("/", "-")}`;
}
