import type { BackendRules } from "./backend-rules.ts";

/*
 * Delays the repetition of a request if its route has only one task.
 *
 * A task that is killed does not close all its sockets at once. An immediate repetition can reach the task's listen
 * backlog or another pooled connection, and then fails too. The proxy cannot tell that the task has not read that
 * request, so it must not send the request a third time.
 *
 * HAProxy cannot pause before a repetition, but it prefers a different server. A route with one task therefore has a
 * second server, whose TLS handshake fails after the delay. No request is sent to that server, and HAProxy then retries.
 */

interface Backend {
  readonly rules: BackendRules;
  /** The first slot is the placeholder. */
  readonly slots: readonly { readonly isEnabled: boolean }[];
}

export const delayServer = "delay";
const delayMs = 250;

/** Returns whether the delay server is enabled. With more tasks, a request is repeated on another task instead. */
export function needsRepeatDelay(backend: Backend): boolean {
  return supportsRepeatDelay(backend) && backend.slots.slice(1).filter(({ isEnabled }) => isEnabled).length === 1;
}

/** HAProxy sets no affinity cookie for a server that `use-server` has selected. */
function supportsRepeatDelay({ rules }: Backend): boolean {
  return !rules.lines.some((line) => line.startsWith("cookie "));
}

export function renderDelayFrontendLines(configDirectory: string): readonly string[] {
  return [
    "mode tcp",
    "no log",
    `bind ${getSocket(configDirectory)} mode 600`,
    `tcp-request inspect-delay ${delayMs}ms`,
    "tcp-request content reject if WAIT_END",
  ];
}

export function renderDelayBackendLines(backend: Backend, configDirectory: string): readonly string[] {
  if (!supportsRepeatDelay(backend)) return [];
  return [
    // The first attempt bypasses load balancing, which would also select the delay server. HAProxy skips the rules of
    // the slots that are disabled or down.
    ...backend.slots.slice(1).map((_, index) => `use-server s${index + 1} if { srv_is_up(${delayServer}) }`),
    `server ${delayServer} ${getSocket(configDirectory)} ssl verify none${needsRepeatDelay(backend) ? "" : " disabled"}`,
  ];
}

function getSocket(configDirectory: string): string {
  return `unix@${configDirectory}/../run/delay.sock`;
}
