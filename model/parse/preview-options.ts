import type { PreviewOptions } from "../stack/preview.ts";
import { count, type Field, flag, keepZero, objectSchema, readDocument } from "./schema.ts";

export const previewOptionsSchema: Field<PreviewOptions> = objectSchema<PreviewOptions>(
  { ExpiresInMs: keepZero(count), FromBackup: flag },
  { defaults: {} },
);

export function parsePreviewOptions(json: unknown): PreviewOptions {
  return readDocument(previewOptionsSchema, json);
}
