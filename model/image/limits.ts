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
 * How long an untagged, unused image is kept. The delay protects a push that is still in progress, and a deploy that
 * resolved a tag just before the tag was reassigned.
 */
export const unusedImageGraceMs = 3_600_000;

/**
 * How long the layers of an incomplete push are kept. It must be long enough that the first layer is still there when a
 * push over a slow link finishes.
 */
export const uploadGraceMs = 6 * 3_600_000;
