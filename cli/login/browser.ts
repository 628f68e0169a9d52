import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { getErrorMessage } from "../../base/error.ts";
import { createAuthorizationRequest, loginPath } from "../../client/authorization.ts";
import { CliError } from "../../client/error.ts";
import type { AuthorizationResponse } from "../../model/api/login.ts";
import type { Context } from "../command.ts";
import { openBrowser } from "../open-browser.ts";

const timeoutMinutes = 10;

interface BrowserOptions {
  readonly port: number;
  readonly shouldOpen: boolean;
}

/** Sends the user to the provider, and passes the response to `complete`. The browser shows the result. */
export async function signInWithBrowser(
  { api, terminal, signal }: Context,
  { port, shouldOpen }: BrowserOptions,
  complete: (response: AuthorizationResponse) => Promise<unknown>,
): Promise<void> {
  const endpoint = await api.get(`${loginPath}/authorization`);
  const redirectUri = `http://127.0.0.1:${port}/callback`;
  const { url, checks } = await createAuthorizationRequest(endpoint.URL, redirectUri);
  const callback = Promise.withResolvers<{ readonly query: string; readonly response: ServerResponse }>();
  const server = createServer((request, response) => {
    const received = URL.parse(request.url ?? "", redirectUri);
    // Any web page can call this port, so another request must neither complete nor cancel the sign-in.
    if (received?.pathname === "/callback" && received.searchParams.get("state") === checks.State)
      callback.resolve({ query: received.search, response });
    else
      void reply(
        response,
        400,
        "This page does not belong to the running `skein login`. Open the link that it printed.",
      );
  });
  await once(server.listen(port, "127.0.0.1"), "listening").catch((error: unknown) => {
    throw new CliError(
      `failed to listen for the provider's redirect: ${getErrorMessage(error)}: free the port, or use --port`,
    );
  });
  const stop = AbortSignal.any([signal, AbortSignal.timeout(timeoutMinutes * 60_000)]);
  const abort = (): void =>
    callback.reject(new CliError(`the sign-in was not completed within ${timeoutMinutes} minutes`));
  stop.addEventListener("abort", abort);
  try {
    signal.throwIfAborted();
    terminal.print(`To sign in, open this link in a browser on this computer:\n\n  ${url}\n\n`);
    if (shouldOpen) openBrowser(url);
    const { query, response } = await callback.promise;
    await complete({ URL: `${redirectUri}${query}`, ...checks }).catch(async (error: unknown) => {
      await reply(response, 403, getErrorMessage(error));
      throw error;
    });
    await reply(response, 200, "You are signed in to Skein. You can close this tab.");
  } finally {
    stop.removeEventListener("abort", abort);
    server.close().closeAllConnections();
  }
}

async function reply(response: ServerResponse, status: number, text: string): Promise<void> {
  if (response.destroyed) return;
  const headers = { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" };
  await new Promise((resolve) => response.once("close", resolve).writeHead(status, headers).end(`${text}\n`));
}
