import { sendOutboundRequest } from "../../../../base/io/outbound-request.ts";
import type { WebhookRequest } from "../alert-message.ts";

const timeoutMs = 15_000;

/** Sends the message. Rejects unless the response has a 2xx status. */
export async function post(
  { method = "POST", url, headers, body }: WebhookRequest,
  signal: AbortSignal,
): Promise<void> {
  const response = await sendOutboundRequest(method, url, { headers, body, timeoutMs, signal });
  const { statusCode = 0 } = response.resume();
  if (statusCode < 200 || statusCode >= 300) throw new Error(`the webhook returned HTTP status ${statusCode}`);
}
