import { CliError } from "../../client/error.ts";
import { formatBytes } from "../../client/text/size.ts";
import type { Node } from "../../model/api/responses.ts";
import type { ImageSummary, MissingLayersRequest, Platform, PushImageRequest } from "../../model/image/api.ts";
import type { Context } from "../command.ts";
import type { LocalDocker, LocalImage } from "./local/docker.ts";
import { exportImage } from "./local/export.ts";
import type { ExportedImage } from "./local/exported-image.ts";
import { type FileRange, Spool } from "./local/spool.ts";
import { uploadLayers } from "./upload.ts";

interface PushRequest {
  readonly docker: LocalDocker;
  /** The normalized image name. */
  readonly name: string;
  readonly stack: string | undefined;
  /** The local images, one for each platform. Together they form the pushed image. */
  readonly images: readonly LocalImage[];
  /** Requests that the tag moves only when a deploy is accepted. */
  readonly defersTag?: boolean;
}

interface UpdateRequest extends PushRequest {
  /** The images that are already in the cluster's image store. */
  readonly stored: readonly ImageSummary[];
}

interface PushResult {
  /** The image name, including its digest. */
  readonly reference: string;
  readonly platforms: readonly Platform[];
  readonly isTagDeferred?: boolean | undefined;
  readonly isPlaceholder?: boolean;
}

/** Like `pushImage`, but skips both the export and the upload if the cluster already has the image under this name. */
export async function pushChangedImage(context: Context, request: UpdateRequest): Promise<PushResult> {
  const { name, images } = request;
  // This lookup can succeed only with the classic image store, where an image's ID is the digest of its config.
  const current = findIdenticalStoredImage(
    request,
    images.map(({ Id }) => Id),
  );
  if (!current?.Tags.includes(name) || !(await hasEnoughCopies(context, current))) return pushImage(context, request);
  context.terminal.printLine(`Image ${name} is up to date (digest: ${current.Digest})`);
  return toPushResult(name, current);
}

/** Copies an image into the cluster. Only the layers that the cluster lacks are uploaded. */
export function pushImage(context: Context, request: PushRequest): Promise<PushResult> {
  const { api, terminal } = context;
  const { name, stack } = request;
  terminal.printLine(`Pushing ${name}`);
  return withExportedImages(context, request, async (exports) => {
    const configs = exports.flatMap((exported) => exported.configs);
    const diffIds = [...new Set(configs.flatMap((config) => config.diffIds))];
    const missingDiffIds = await findMissingLayers(context, diffIds, stack);
    const bytes = await uploadLayers(context, await readLayers(exports, missingDiffIds), stack);
    const body: PushImageRequest = { Name: name, Configs: configs.map(({ content }) => content.toString("base64")) };
    const query = { stack, ...(request.defersTag === true && { deferTag: "true" }) };
    const pushResponse = await api.post("/skein/v1/images", { query, body });
    for (const warning of pushResponse.Warnings) terminal.warn(`note: ${warning}\n`);
    const transferSummary = `sent ${missingDiffIds.length} of ${diffIds.length} layers, ${formatBytes(bytes)}`;
    terminal.printLine(
      `Pushed ${name} to ${pushResponse.Nodes.join(", ")}: ${transferSummary} (digest: ${pushResponse.Digest})`,
    );
    return {
      reference: pushResponse.Reference,
      platforms: pushResponse.Platforms,
      isTagDeferred: pushResponse.IsTagDeferred,
    };
  });
}

/**
 * Prints what `pushImage` would do. Only the managers can compute the digest of a new image, so the image ID is used as
 * a placeholder.
 */
export function previewPush(context: Context, request: UpdateRequest): Promise<PushResult> {
  const { name, stack } = request;
  return withExportedImages(context, request, async (exports) => {
    const configs = exports.flatMap((exported) => exported.configs);
    const ids = configs.map(({ id }) => id);
    const current = findIdenticalStoredImage(request, ids);
    if (current !== undefined) {
      context.terminal.printLine(`${(current.Tags.includes(name) ? "keep" : "change").padEnd(8)}image ${name}`);
      return toPushResult(name, current);
    }
    const diffIds = [...new Set(configs.flatMap((config) => config.diffIds))];
    const missingDiffIds = await findMissingLayers(context, diffIds, stack);
    context.terminal.printLine(
      `${"create".padEnd(8)}image ${name}: uploads ${missingDiffIds.length} of ${diffIds.length} layers`,
    );
    return { reference: `${name}@${ids[0]}`, isPlaceholder: true, platforms: configs.map(({ platform }) => platform) };
  });
}

function findIdenticalStoredImage(
  { stored, stack = "" }: UpdateRequest,
  ids: readonly string[],
): ImageSummary | undefined {
  const imageIdsKey = ids.toSorted().join();
  return stored.find((image) => image.Stack === stack && image.ImageIDs.toSorted().join() === imageIdsKey);
}

/**
 * Whether enough nodes have a copy of the image. If not, the caller pushes the image again, which restores any lost
 * layers and waits until a second node has a copy.
 */
async function hasEnoughCopies({ api }: Context, { Nodes }: ImageSummary): Promise<boolean> {
  const copies = Nodes.filter(({ Available }) => Available).length;
  return copies >= 2 || (copies === 1 && (await api.get<readonly Node[]>("/nodes")).length === 1);
}

function toPushResult(name: string, { Digest, Platforms }: ImageSummary): PushResult {
  return { reference: `${name}@${Digest}`, platforms: Platforms };
}

async function withExportedImages<Result>(
  context: Context,
  { docker, images }: PushRequest,
  use: (exports: readonly ExportedImage[]) => Promise<Result>,
): Promise<Result> {
  const spool = new Spool(context.environment);
  try {
    const exports: ExportedImage[] = [];
    for (const image of images) exports.push(await exportImage(context, image, { docker, spool }));
    return await use(exports);
  } finally {
    await spool.close();
  }
}

async function findMissingLayers({ api }: Context, diffIds: readonly string[], stack: string | undefined) {
  const body: MissingLayersRequest = { DiffIDs: diffIds };
  return (await api.post("/skein/v1/images/missing", { query: { stack }, body })).Missing;
}

async function readLayers(
  exports: readonly ExportedImage[],
  diffIds: readonly string[],
): Promise<ReadonlyMap<string, FileRange>> {
  const layers = new Map<string, FileRange>();
  for (const exported of exports) {
    const remainingDiffIds = diffIds.filter((diffId) => !layers.has(diffId));
    for (const [diffId, range] of await exported.readLayers(remainingDiffIds))
      if (remainingDiffIds.includes(diffId)) layers.set(diffId, range);
  }
  const absentDiffId = diffIds.find((diffId) => !layers.has(diffId));
  if (absentDiffId !== undefined)
    throw new CliError(`Docker did not export layer ${absentDiffId}: pull or build the image again`);
  return layers;
}
