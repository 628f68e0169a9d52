import manifest from "../package.json" with { type: "json" };

/** The version of all binaries built from this repository. */
export const version: string = manifest.version;
