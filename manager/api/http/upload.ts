import { Readable } from "node:stream";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { Call } from "../call.ts";

/** Request bodies of this type may have any size, so routes receive them as a stream. */
export const backupContentType = "application/vnd.skein.backup";

export function acceptUploads(app: FastifyInstance): void {
  app.addContentTypeParser(backupContentType, (_request, payload, done) => done(null, payload));
}

export function getUpload({ body }: FastifyRequest): Pick<Call, "upload"> {
  // A route that stops reading must not destroy the connection, because the client would never receive its error.
  return body instanceof Readable ? { upload: body.iterator({ destroyOnReturn: false }) } : {};
}
