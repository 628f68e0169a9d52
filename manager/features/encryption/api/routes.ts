import { getEncryptionStatus } from "../../../../model/network/encryption-progress.ts";
import { type ClusterRoute, json, readRoute } from "../../../api/call.ts";

export function encryptionRoutes(): readonly ClusterRoute[] {
  return [readRoute("/skein/v1/encryption", "view", async (rows) => json(200, getEncryptionStatus(rows.view())))];
}
