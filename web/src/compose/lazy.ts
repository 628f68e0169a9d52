import { lazy } from "react";

/* All that reads or writes compose files is loaded when it is first shown. */

export const ComposeText = lazy(async () => ({ default: (await import("./compose-text.tsx")).ComposeText }));
export const Difference = lazy(async () => ({ default: (await import("./difference.tsx")).Difference }));
export const DeployPage = lazy(async () => ({ default: (await import("../pages/deploy.tsx")).DeployPage }));
