/** The limits of the image store. They bound the size of the cluster state. */
export const imageLimits = {
  /** Docker's storage drivers support at most 127 layers. */
  layersMax: 128,
  platformsMax: 8,
  configBytesMax: 1024 * 1024,
  imagesPerStackMax: 500,
  tagsPerImageMax: 100,
  /** Enough for two images with the maximum number of layers and platforms. */
  uploadsPerStackMax: 2_048,
} as const;

/**
 * How long an image without a tag or a reference is kept. This covers a push in progress, and a deploy that resolved a
 * tag just before the tag moved.
 */
export const unusedImageGraceMs = 3_600_000;

/** How long the layers of an interrupted push are kept. The first layer must outlast the push over a slow link. */
export const uploadGraceMs = 6 * 3_600_000;
