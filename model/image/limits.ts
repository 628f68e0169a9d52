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
 * How long an untagged, unused image is kept. This delay protects a push that is still in progress. It also protects a
 * deploy that resolved a tag just before the tag moved to another image.
 */
export const unusedImageGraceMs = 3_600_000;

/**
 * How long the layers of an incomplete push are kept. The period is long so that the first layer does not expire before
 * a slow push has finished.
 */
export const uploadGraceMs = 6 * 3_600_000;
