import type { Api } from "../../manager/api/api.ts";
import { type ApiResponse, bufferResponse, type Call } from "../../manager/api/call.ts";
import { decodeForwardedCall } from "../../manager/api/forwarding/forwarded-call.ts";
import type { Caller } from "../../model/cluster/access.ts";
import { times } from "../../model/shared/limit.ts";

/** Calls an internal route with the manager's own permissions, and with the user as the author. */
export function callLeader(
  cluster: Api["cluster"],
  method: string,
  path: string,
  author: Pick<Caller, "name" | "from">,
  value: object,
): Promise<ApiResponse> {
  const headers = { "content-type": "application/json", "idempotency-key": crypto.randomUUID() };
  const request = { method, path, headers, body: Buffer.from(JSON.stringify(value)) };
  const call: Call = decodeForwardedCall(request, AbortSignal.timeout(times.requestMs));
  return bufferResponse(cluster({ ...call, caller: { ...author, role: "admin" } }));
}
