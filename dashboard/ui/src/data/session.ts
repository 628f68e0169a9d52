import { loginPath } from "../../../../client/authorization.ts";

/*
 * The localStorage key of the session token. localStorage is private to this origin. A cookie would be sent to every
 * port on the host, including the ports of published services.
 */

const storageKey = "session";

/** Returns the Authorization header, or no headers for users who authenticate with a certificate. */
export function getAuthHeaders(): Record<string, string> {
  const session = localStorage.getItem(storageKey);
  return session === null ? {} : { authorization: `Bearer ${session}` };
}

/** Returns the token as a WebSocket subprotocol, because WebSockets cannot set other headers. */
export function getWebSocketProtocols(): string[] {
  const session = localStorage.getItem(storageKey);
  return session === null ? ["skein"] : ["skein", `bearer.${session}`];
}

/** Redeems the one-time link that `skein dashboard` prints. */
export async function redeemLink(): Promise<void> {
  const ticket = /^#open=([\w-]+)$/.exec(location.hash)?.[1];
  if (ticket === undefined) return;
  history.replaceState(undefined, "", location.pathname);
  const response = await fetch("/open", { method: "POST", body: ticket });
  if (response.ok) localStorage.setItem(storageKey, await response.text());
}

export function signIn(token: string): void {
  localStorage.setItem(storageKey, token);
}

export function signOut(): void {
  // Also end the session on the managers. `skein dashboard` uses HTTP, and would end the session of the CLI instead.
  if (location.protocol === "https:")
    fetch(`/api${loginPath}`, { method: "DELETE", headers: getAuthHeaders(), keepalive: true }).catch(() => undefined);
  localStorage.removeItem(storageKey);
  location.reload();
}
