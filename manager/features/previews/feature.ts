import { readRoute } from "../../api/call.ts";
import type { Feature } from "../feature.ts";
import { inspectPreview, listPreviews } from "./api/summary.ts";

/** Temporary copies of a stack, which are isolated from all other stacks and expire. */
export const previews: Feature = {
  loadManager: () => import("./manager.ts"),
  createRoutes: () => [
    readRoute("/skein/v1/previews", "view", listPreviews),
    readRoute("/skein/v1/previews/:id", "view", inspectPreview),
  ],
};
