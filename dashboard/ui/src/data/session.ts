import { loginPath } from "../../../../client/authorization.ts";

/*
 * The localStorage key of the session token. localStorage is private to this origin. A cookie would be sent to every
 * port on the host, including the ports of published services.
 */

const storageKey = "session";
const signOutTimeoutMs = 15_000;

/** A token that is no valid header value would make every request throw. */
export function isWellFormedToken(token: string): boolean {
  return /^[!-~]+$/.test(token);
}

function readToken(): string | null {
  const token = localStorage.getItem(storageKey);
  return token !== null && isWellFormedToken(token) ? token : null;
}

/** Returns the Authorization header, or no headers for users who authenticate with a certificate. */
export function getAuthHeaders(): Record<string, string> {
  const session = readToken();
  return session === null ? {} : { authorization: `Bearer ${session}` };
}

/** Returns the token as a WebSocket subprotocol, because WebSockets cannot set other headers. */
export function getWebSocketProtocols(): string[] {
  const session = readToken();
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

/** Throws if the managers have not confirmed the end of the session. The user then stays signed in, and can try again. */
export async function signOut(): Promise<void> {
  const signal = AbortSignal.timeout(signOutTimeoutMs);
  const response = await fetch(`/api${loginPath}`, { method: "DELETE", headers: getAuthHeaders(), signal });
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  localStorage.removeItem(storageKey);
  location.reload();
}

/** Reloads the page when another tab signs out, or signs in as someone else. That closes this tab's logs and terminals. */
export function followOtherTabs(): void {
  // Each link of `skein dashboard` stores a new token for the same user.
  if (location.protocol !== "https:") return;
  addEventListener("storage", ({ key }) => {
    if (key === storageKey || key === null) location.reload();
  });
}
