/*
 * The regular expressions that decide how a request is routed. HAProxy's configuration and `resolve-request.ts` both use
 * them, so they must mean the same in PCRE and JavaScript. "\x5c" is a backslash that needs no quoting in HAProxy.
 */

/** Load balancers can request this path with any host name, or with none. */
export const healthPath = "/.well-known/skein/health";

export const challengePrefix = "/.well-known/acme-challenge/";
export const challengePattern = "^/[^/]+/[^/]+/[A-Za-z0-9_-]+$";

/** The replacements that normalize a decoded path: they remove ";" parameters, and merge separators. */
export const pathReplacements: readonly (readonly [pattern: string, replacement: string])[] = [
  [";[^/]*", ""],
  ["[/\\x5c]+", "/"],
];

/** Matches a normalized path with a "." or ".." segment. */
export const dotSegmentPattern = "/[.][.]?(/|$)";

/** Matches a raw path, ignoring case, if applications disagree about where the path or a ";" parameter ends. */
export const ambiguousPathPattern = "#|%00|;[^/]*(%2f|%5c|\\x5c)";

export interface StripPatterns {
  /** Matches a raw path, ignoring case, unless its prefix contains an encoded separator. */
  readonly unencodedPrefix: string;
  /** Matches a path that ends right after the prefix. */
  readonly barePrefix: string;
  /** Captures the path after the prefix and its slash. */
  readonly remainder: string;
}

/** Returns the patterns for a route that strips this path prefix. */
export function getStripPatterns(path: string): StripPatterns {
  const segments = path.split("/").length - 1;
  return {
    unencodedPrefix: `^(?:/+(?:[^/%;\\x5c]|%(?!2f|3b|5c))+){${segments}}(?:/|$)`,
    barePrefix: `^(?:/+[^/]+){${segments}}$`,
    remainder: `^(?:/+[^/]+){${segments}}/?(.*)`,
  };
}
