import { repositoryRoot } from "../lab/plan.ts";

/** The git-ignored directory for downloads and built images. It is safe to delete at any time. */
export const cacheDirectory = `${repositoryRoot}/.cache`;
