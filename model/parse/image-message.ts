import type { ImageStoreReport } from "../image/node-protocol.ts";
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

export const imageCopySchema = objectSchema(
  {
    digest: boundedString(100),
    /** `complete`: every blob is verified and flushed to disk. `failed`: the last attempt failed, and the node retries. */
    state: choice("complete", "fetching", "failed"),
    /**
     * The number of blobs that the node has. Set if the state is `complete`. The count is used to detect an outdated
     * report, because a cached image gets more blobs when a platform is added.
     */
    blobCount: count,
    /** The error message, if the state is `failed`. */
    error,
  },
  { defaults: { digest: "", state: "fetching" } },
);

export const imageStoreReportSchema = objectSchema(
  {
    /** A value that changes whenever `images` changes, even if the node restarts in between. */
    version: boundedString(200),
    /** One entry for each assigned image with `isTarget`. An image is left out until the node has checked its files. */
    images: list(imageCopySchema, maxReportedCopies),
  },
  { defaults: { version: "", images: [] } },
);

/** Parses a node's untrusted reply. Throws BAD_REQUEST. */
export function parseImageStoreReport(reply: unknown): ImageStoreReport {
  return readDocument(imageStoreReportSchema, reply);
}
