import { lazy } from "react";

/* Clusters without routes never load these components. */

export const RouteTable = lazy(async () => ({ default: (await import("./route-table.tsx")).RouteTable }));
export const AccessLog = lazy(async () => ({ default: (await import("./access-log.tsx")).AccessLog }));
