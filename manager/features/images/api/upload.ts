import { type LayerUploadResponse, layerContentType } from "../../../../model/image/api.ts";
import { mediaTypes } from "../../../../model/image/image.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { type ApiResponse, bufferResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { toInternalCall } from "../../../api/forwarding/internal-call.ts";
import type { LocalContext } from "../../../api/local-route.ts";
import type { ImageCommand } from "../command-types.ts";
import { selectUploadNode, type UploadNode, uploadBlob } from "./layers.ts";
import { parseDiffId, parseStack } from "./request.ts";

const uploadNodePath = "/skein/v1/images/upload-node";
export const uploadsPath = "/skein/v1/images/uploads";

export type SavedLayer = Omit<ImageCommand & { kind: "saveLayer" }, "kind">;

export const uploadNodeRoute: ClusterRoute = readRoute(uploadNodePath, "admin", async (rows) =>
  json(200, selectUploadNode(rows)),
);

const layerTypes = { none: mediaTypes.tarLayer, gzip: mediaTypes.gzipLayer, zstd: mediaTypes.zstdLayer } as const;

/** Runs on the manager that receives the request, because a forwarded request cannot have a streamed body. */
export async function uploadLayer(context: LocalContext, call: Call): Promise<ApiResponse> {
  const stack = parseStack(call);
  const diffId = parseDiffId(call.query.get("diffId"), "diffId");
  const { upload, signal } = call;
  if (upload === undefined)
    throw new SkeinError("BAD_REQUEST", { reason: `the Content-Type of a layer must be ${layerContentType}` });
  const selection = await bufferResponse(context.cluster(toInternalCall(call, "GET", uploadNodePath)));
  if (selection.status !== 200) return selection;
  const node = JSON.parse(selection.body.toString("utf8")) as UploadNode; // The cast is safe because a manager wrote the response.
  const source = node.id === context.node.state().nodeId ? upload : context.node.keepBlobCopy(upload);
  const receipt = await uploadBlob(context.node, { node, request: { computeDiffId: true }, source, signal });
  const { digest, size, compression = "none" } = receipt;
  if (receipt.diffId !== diffId) {
    const reason = `the layer is corrupt or incomplete: the uploaded data has the diff ID ${receipt.diffId}, but the request specifies ${diffId}`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  const saved: SavedLayer = {
    stack,
    nodeId: node.id,
    layer: { digest, size, mediaType: layerTypes[compression], diffId },
  };
  const result = await context.cluster(toInternalCall(call, "POST", uploadsPath, saved));
  if (result.status !== 204) return result;
  const response: LayerUploadResponse = { DiffID: diffId, Digest: digest, Size: size };
  return json(201, response);
}
