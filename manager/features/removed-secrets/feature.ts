import type { Feature } from "../feature.ts";
import { removedSecretRoutes } from "./api/routes.ts";

/** Restores the secrets that users have removed, and deletes them after seven days. */
export const removedSecrets: Feature = { loadManager: () => import("./manager.ts"), createRoutes: removedSecretRoutes };
