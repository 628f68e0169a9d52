import { renderRejectionRules } from "./rejected-upload.ts";

/*
 * HAProxy computes the hash of every user when it loads a user list, and blocks a thread for every request while it
 * hashes that request's password. A bcrypt hash can take a quarter of a second. The proxy therefore has no user lists.
 * Each password file is served by a checker, which is a separate HAProxy process. A large file or a flood of wrong
 * passwords then delays only the logins to the routes that use this file.
 *
 * Each route has a small file that contains the path of its checker's socket. Replacing that file changes the route's
 * users without a reload.
 *
 * All threads share the cache of accepted credentials, so that a user who has logged in never waits for a busy checker.
 * Threads share no Lua state, so the cache is a stick table. Lua cannot write to a stick table, and the routes use all
 * three stick counters, so the script adds an entry through an internal frontend.
 */

export function getPasswordDirectory(configDirectory: string): string {
  return `${configDirectory}-passwords`;
}

/** Returns the name of the file that points to the route's checker. */
export function getCheckerLinkFile(routeId: string): string {
  return `${routeId.replace(/[^a-z0-9]/g, (character) => `_${character.charCodeAt(0)}_`)}.link`;
}

/** The name of the internal frontend that stores accepted credentials, and of its stick table. */
export const passwordCache = "password-cache";

export function renderPasswordCacheLines(configDirectory: string): readonly string[] {
  return [
    "no log",
    `bind unix@${getCacheSocket(configDirectory)} mode 600`,
    // A full table evicts its oldest entries.
    "stick-table type string len 64 size 10k expire 7d",
    "http-request track-sc0 req.fhdr(authorization)",
    "http-request return status 204",
  ];
}

function getCacheSocket(configDirectory: string): string {
  return `${configDirectory}/../run/passwords.sock`;
}

/** Returns the rules of a backend with basic authentication. A request passes only if the checker has accepted it. */
export function renderPasswordRules(configDirectory: string, linkFile: string): readonly string[] {
  return [
    `http-request lua.check_password ${getPasswordDirectory(configDirectory)}/${linkFile} ${getCacheSocket(configDirectory)}`,
    ...renderRejectionRules(401, "auth realm Restricted", "{ var(txn.password) -m str wrong }"),
    'http-request return status 503 content-type text/plain string "the password could not be checked; try again\\n" unless { var(txn.password) -m str correct }',
  ];
}

export function renderCheckerConfig(users: readonly string[], socket: string): string {
  return [
    "global",
    "  nbthread 1",
    // Keep the queue short, so that the checker is available again soon after a flood has ended.
    "  maxconn 16",
    "userlist users",
    ...users.map((line) => `  user ${line.replace(":", " password '")}'`),
    "frontend checker",
    "  mode http",
    "  timeout client 10s",
    `  bind unix@${socket} mode 600`,
    "  http-request return status 204 if { http_auth(users) }",
    "  http-request return status 401",
    "",
  ].join("\n");
}
