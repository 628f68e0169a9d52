import { SkeinError } from "../../../model/shared/error.ts";

export const minApiMinor = 24;
export const maxApiMinor = 55;
export const apiVersion = `1.${maxApiMinor}`;
export const minApiVersion = `1.${minApiMinor}`;

export interface VersionedPath {
  readonly major: number;
  readonly minor: number;
  readonly path: string;
  readonly isVersioned: boolean;
}

/** Splits "/v1.41/services" into version and path. A path without a prefix gets the newest version. */
export function splitVersion(path: string): VersionedPath {
  const match = /^\/v(\d+)\.(\d+)(?=\/|$)/.exec(path);
  if (match === null) return { major: 1, minor: maxApiMinor, path, isVersioned: false };
  const rest = path.slice(match[0].length);
  return { major: Number(match[1]), minor: Number(match[2]), path: rest === "" ? "/" : rest, isVersioned: true };
}

/** Throws BAD_REQUEST with Docker's message for an unsupported API version. */
export function checkVersion({ major, minor }: VersionedPath): void {
  const requested = `${major}.${minor}`;
  if (major < 1 || (major === 1 && minor < minApiMinor)) {
    const reason =
      `client version ${requested} is too old. Minimum supported API version is ${minApiVersion}, ` +
      "please upgrade your client to a newer version";
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  if (major > 1 || minor > maxApiMinor) {
    const reason = `client version ${requested} is too new. Maximum supported API version is ${apiVersion}`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
}

/** The path and the query of a request's URL. */
export function splitUrl(url: string): { readonly path: string; readonly query: string } {
  const queryStart = url.indexOf("?");
  return queryStart < 0
    ? { path: url, query: "" }
    : { path: url.slice(0, queryStart), query: url.slice(queryStart + 1) };
}
