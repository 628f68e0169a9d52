import type { PreviewOptions } from "../stack/preview.ts";
import { count, flag, keepZero, objectSchema, readDocument } from "./schema.ts";

export const previewOptionsSchema = objectSchema(
  {
    /** The default is the preview's previous lifetime, or three days. */
    ExpiresInMs: keepZero(count),
    /** While the preview is `restoring`, a deploy creates only the services that receive backups, without replicas. */
    FromBackup: flag,
  },
  { defaults: {} },
);

export function parsePreviewOptions(json: unknown): PreviewOptions {
  return readDocument(previewOptionsSchema, json);
}
