import { createHash } from "node:crypto";
import { createTar } from "../../base/tar.ts";
import { contentLabel } from "../lab/engine-images.ts";

/** The content of an image. */
export interface ImageRecipe {
  /** The image's name, as in `docker run NAME`. */
  readonly name: string;
  readonly layers: readonly Layer[];
  /** The image settings that `docker inspect` shows under Config. */
  readonly config: Readonly<Record<string, unknown>>;
}

export interface Layer {
  readonly comment: string;
  readonly archive: Buffer;
}

const epoch = "1970-01-01T00:00:00Z";

/** Returns the image as a `docker load` archive, with a digest of its content. The output is reproducible. */
export function buildImageArchive({ name, layers, config }: ImageRecipe): { archive: Buffer; content: string } {
  const digests = layers.map((layer) => sha256(layer.archive));
  const content = sha256(JSON.stringify([name, digests, config])).slice(0, 16);
  const image = JSON.stringify({
    architecture: process.arch === "arm64" ? "arm64" : "amd64",
    os: "linux",
    created: epoch,
    config: { ...config, Labels: { [contentLabel]: content } },
    rootfs: { type: "layers", diff_ids: digests.map((digest) => `sha256:${digest}`) },
    history: layers.map((layer) => ({ created: epoch, created_by: layer.comment })),
  });
  const imageFile = `${sha256(image)}.json`;
  const layerFiles = digests.map((digest) => `${digest}/layer.tar`);
  const manifest = JSON.stringify([{ Config: imageFile, RepoTags: [name], Layers: layerFiles }]);
  const archive = createTar([
    { kind: "file", path: "manifest.json", content: Buffer.from(manifest) },
    { kind: "file", path: imageFile, content: Buffer.from(image) },
    ...layers.map((layer, index) => {
      return { kind: "file", path: layerFiles[index] ?? "", content: layer.archive } as const;
    }),
  ]);
  return { archive, content };
}

function sha256(data: string | Buffer): string {
  return createHash("sha256").update(data).digest("hex");
}
