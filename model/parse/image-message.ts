import type { ImageCopy, ImageStoreReport } from "../image/node-protocol.ts";
import { sanitizeText } from "./node-message.ts";
import { boundedString, choice, count, type Field, list, objectSchema, readDocument, text } from "./schema.ts";

/**
 * The maximum length of an error message. Errors are stored in the image's record, and the whole record is rewritten
 * whenever the image changes.
 */
const maxErrorLength = 500;
const maxReportedCopies = 100_000;

const error: Field<string> = {
  ...text,
  read: (value, path) => sanitizeText((text.read(value, path) ?? "").slice(0, maxErrorLength)),
};

const copy = objectSchema<ImageCopy>(
  { digest: boundedString(100), state: choice("complete", "fetching", "failed"), blobCount: count, error },
  { defaults: { digest: "", state: "fetching" } },
);

const report = objectSchema<ImageStoreReport>(
  { version: boundedString(200), images: list(copy, maxReportedCopies) },
  { defaults: { version: "", images: [] } },
);

/** Parses a node's untrusted reply. Throws BAD_REQUEST. */
export function parseImageStoreReport(reply: unknown): ImageStoreReport {
  return readDocument(report, reply);
}
