import { Readable } from "node:stream";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { layerContentType } from "../../../model/image/api.ts";
import { volumeArchiveContentType } from "../../../model/volume/import-protocol.ts";
import type { Call } from "../call.ts";

/** Request bodies of this type may have any size, so routes receive them as a stream. */
export const backupContentType = "application/vnd.skein.backup";

const uploadTypes = [backupContentType, layerContentType, volumeArchiveContentType];

export function isUpload({ headers }: FastifyRequest): boolean {
  return uploadTypes.includes(headers["content-type"] ?? "");
}

export function acceptUploads(app: FastifyInstance): void {
  app.addContentTypeParser(uploadTypes, (_request, payload, done) => done(null, payload));
}

export function getUpload({ body }: FastifyRequest): Pick<Call, "upload"> {
  // The connection must stay open when a route stops reading the upload. Otherwise the client would never receive the
  // route's error.
  return body instanceof Readable ? { upload: body.iterator({ destroyOnReturn: false }) } : {};
}
