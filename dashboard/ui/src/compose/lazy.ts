import { lazy } from "react";

/* Components that depend on the compose code are loaded lazily. */

export const ComposeText = lazy(async () => ({ default: (await import("./compose-text.tsx")).ComposeText }));
export const SpecDiff = lazy(async () => ({ default: (await import("./spec-diff.tsx")).SpecDiff }));
export const RollbackDialog = lazy(async () => ({ default: (await import("./rollback-dialog.tsx")).RollbackDialog }));
export const RevisionDiff = lazy(async () => ({ default: (await import("./revision-diff.tsx")).RevisionDiff }));
