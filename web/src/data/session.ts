/*
 * The localStorage key of the session token. A cookie would be sent to every port on the host, including published
 * services, whereas localStorage is per origin.
 */

const key = "session";

/** Returns the Authorization header, or no headers for users who authenticate with a certificate. */
export function authorization(): Record<string, string> {
  const session = localStorage.getItem(key);
  return session === null ? {} : { authorization: `Bearer ${session}` };
}

/** Returns the token as a WebSocket subprotocol, because WebSockets cannot set other headers. */
export function protocols(): string[] {
  const session = localStorage.getItem(key);
  return session === null ? ["skein"] : ["skein", `bearer.${session}`];
}

/** Redeems the one-time link that `skein dashboard` prints. */
export async function openLink(): Promise<void> {
  const ticket = /^#open=([\w-]+)$/.exec(location.hash)?.[1];
  if (ticket === undefined) return;
  history.replaceState(undefined, "", location.pathname);
  const opened = await fetch("/open", { method: "POST", body: ticket });
  if (opened.ok) localStorage.setItem(key, await opened.text());
}

export function signIn(token: string): void {
  localStorage.setItem(key, token);
}

export function signOut(): void {
  localStorage.removeItem(key);
  location.reload();
}
