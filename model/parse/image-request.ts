import { imageLimits } from "../image/limits.ts";
import { boundedString, list, objectSchema, text } from "./schema.ts";

export const missingLayersRequestSchema = objectSchema(
  { DiffIDs: list(text, imageLimits.layersMax * imageLimits.platformsMax) },
  { defaults: { DiffIDs: [] } },
);

export const pushRequestSchema = objectSchema(
  {
    /** Such as "app:v2". The default tag is "latest". */
    Name: text,
    /** The exact bytes of the image's config file for each platform, in standard base64. */
    Configs: list(boundedString(Math.ceil(imageLimits.configBytesMax / 3) * 4), imageLimits.platformsMax),
  },
  { defaults: { Name: "", Configs: [] } },
);
