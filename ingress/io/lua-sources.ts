import { readFileSync } from "node:fs";

/**
 * The content of each script in `ingress/lua/`, by name. The build replaces this module with its value, so that an
 * installed `skeind` reads no script from disk, and never combines its rules with the scripts of a newer package.
 */
export const luaSources: Readonly<Record<string, string>> = Object.fromEntries(
  ["request-filter", "no-response", "body-limit", "responses", "forward-auth", "check-password"].map((name) => [
    name,
    readFileSync(new URL(`../lua/${name}.lua`, import.meta.url), "utf8"),
  ]),
);
