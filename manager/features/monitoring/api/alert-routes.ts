import { getErrorMessage } from "../../../../base/error.ts";
import type * as answer from "../../../../model/api/responses.ts";
import { type Alert, alertFormats, detectAlertFormat } from "../../../../model/cluster/alert.ts";
import { flag, objectSchema, readDocument, text } from "../../../../model/parse/schema.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ManagerBackend, ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { buildResponse } from "../../../api/convert/meta.ts";
import { findByIdOrName } from "../../../api/find.ts";
import { readJson } from "../../../api/http/body.ts";
import { buildWebhookRequest } from "../alert-message.ts";
import { findHeartbeatObstacle } from "../heartbeat-obstacle.ts";
import { post } from "../io/webhook.ts";

type AlertTestResult = Pick<answer.Alert, "Arrives" | "Error">;

/** Routes that list and test alert webhooks. */
export function alertRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/alerts", "admin", listAlerts),
    { method: "POST", path: "/skein/v1/alerts/:id/test", role: "admin", isRepeatable: true, handle: testAlert },
  ];
}

async function listAlerts(rows: ReadBackend): Promise<ApiResponse> {
  const leaderId = [...rows.managerStates()].find(([, { leader }]) => leader)?.[0];
  const obstacle = findHeartbeatObstacle(rows.view(), leaderId);
  const alerts = [...rows.view().alerts()].map(({ id, url, format, includesLogs, told, isGreeted, failure }) => {
    const error = (format === "heartbeat" ? obstacle : undefined) ?? failure;
    return buildResponse<answer.Alert>({
      ID: id,
      URL: url,
      Format: format,
      Logs: includesLogs,
      Open: told.map(({ title }) => title),
      Arrives: isGreeted && error === undefined,
      Error: error,
    });
  });
  return json(200, alerts);
}

const addAlertSchema = objectSchema({ URL: text, Format: text, Logs: flag }, { defaults: { URL: "", Format: "" } });

/** Common web servers reject a longer request line. */
const maxUrlLength = 8_000;

export function parseAlert(call: Call): Pick<Alert, "url" | "format" | "includesLogs"> {
  const { URL: url, Format: input, Logs } = readDocument(addAlertSchema, readJson(call));
  if (url.length > maxUrlLength)
    throw new SkeinError("BAD_REQUEST", { reason: `URL: a URL can have at most ${maxUrlLength} characters` });
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? "")) {
    throw new SkeinError("BAD_REQUEST", {
      reason: `URL: "${url}" is not an HTTP or HTTPS URL such as https://example.com/hook`,
    });
  }
  const format = input === "" ? detectAlertFormat(url) : parseFormat(input);
  if (format === "heartbeat" && Logs === true)
    throw new SkeinError("BAD_REQUEST", { reason: "Logs: a heartbeat URL receives no alerts, so omit --logs" });
  return { url, format, ...(Logs === true && { includesLogs: true as const }) };
}

function parseFormat(input: string): Alert["format"] {
  if (input === "heartbeat") return input;
  const format = alertFormats.find((candidate) => candidate === input);
  if (format !== undefined) return format;
  throw new SkeinError("BAD_REQUEST", { reason: `Format: "${input}" is not one of ${alertFormats.join(", ")}` });
}

/**
 * Sends a test message from the leader, because the leader also sends the real alerts. A failed delivery is reported in
 * the response body, because an error status such as 502 would make clients retry.
 */
async function testAlert(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const request = buildWebhookRequest(findAlert(manager, call), { kind: "greeting" });
  try {
    await post(request, call.signal);
  } catch (error) {
    call.signal.throwIfAborted();
    return json(200, { Arrives: false, Error: getErrorMessage(error) } satisfies AlertTestResult);
  }
  const { id, told, notices, failure } = findAlert(manager, call);
  if (failure !== undefined)
    await manager.submit(
      { kind: "recordAlertDelivery", id, told, ...(notices && { notices }), isGreeted: true },
      call.signal,
    );
  return json(200, { Arrives: true } satisfies AlertTestResult);
}

/** Finds an alert webhook by ID or URL. */
export function findAlert(manager: ReadBackend, { params }: Call): Alert {
  const rows = manager.view().alerts();
  return findByIdOrName(params["id"] ?? "", { kind: "alert", rows, id: (row) => row.id, name: (row) => row.url });
}
