import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { toErrorResponse } from "../../../manager/api/http/error-response.ts";
import { writeResponse } from "../../../manager/api/http/write-response.ts";
import type { LoginHandler, LoginHandlerOptions } from "./handler.ts";

const loginUrl = /^(?:\/v[\d.]+)?(\/skein\/v1\/login(?:\/authorization)?)(?:\?|$)/;

/**
 * Returns a function that adds the sign-in routes to an API server. They are served in front of the API, so that the
 * API itself never sees a request without a caller.
 */
export function createLoginRoutes(options: LoginHandlerOptions): (server: Server) => void {
  let loading: Promise<LoginHandler> | undefined;
  const handle = async (path: string, request: IncomingMessage, response: ServerResponse): Promise<void> => {
    loading ??= import("./handler.ts").then(({ LoginHandler }) => new LoginHandler(options));
    const result = await loading
      .then((handler) => handler.handle(path, request))
      .catch((error: unknown) => toErrorResponse(error, options.log));
    const headers = { ...result.headers, "cache-control": "no-store", connection: "close" };
    if (!response.destroyed) writeResponse(response, { ...result, headers }, request.method ?? "GET");
  };
  return (server) => {
    const listeners = server.listeners("request");
    server.removeAllListeners("request").on("request", (request: IncomingMessage, response: ServerResponse) => {
      const path = loginUrl.exec(request.url ?? "")?.[1];
      if (path !== undefined) void handle(path, request, response);
      else for (const listener of listeners) listener(request, response);
    });
  };
}
