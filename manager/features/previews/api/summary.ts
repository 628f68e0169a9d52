import type { Instant } from "../../../../base/clock.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getRouteUrls } from "../../../../model/http/route-url.ts";
import { getStackName } from "../../../../model/image/lookup.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { Preview, PreviewSummary } from "../../../../model/stack/preview.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { getRoutes } from "../../../store/routes.ts";
import { getExpiryTime, hasRemains, listAwaitedHosts } from "../remains.ts";

export async function listPreviews(rows: ReadBackend): Promise<ApiResponse> {
  const view = rows.view();
  return json(
    200,
    [...view.stacks()].flatMap(({ id }) => summarize(view, id, rows.now()) ?? []),
  );
}

export async function inspectPreview(rows: ReadBackend, { params }: Call): Promise<ApiResponse> {
  const name = params["id"] ?? "";
  const summary = summarize(rows.view(), name, rows.now());
  if (summary === undefined) throw new SkeinError("NOT_FOUND", { kind: "preview", name });
  return json(200, summary);
}

function summarize(view: View, stack: string, now: Instant): PreviewSummary | undefined {
  const preview = view.stack(stack)?.preview;
  if (preview === undefined || (preview.removal !== undefined && !hasRemains(view, stack))) return undefined;
  const services = [...view.services()].filter(({ spec }) => getStackName(spec.Labels) === stack);
  const expiresAt = preview.removal?.at ?? getExpiryTime(view, preview);
  return {
    Name: stack,
    Parent: preview.parent,
    State: getState(preview),
    ExpiresAt: new Date(expiresAt).toISOString(),
    ExpiresInMs: Math.max(0, expiresAt - now),
    HasParentData: preview.parentData !== undefined,
    URLs: [...new Set(services.flatMap(getRoutes).flatMap(getRouteUrls))],
    WaitingFor: listAwaitedHosts(view, stack),
  };
}

function getState({ removal, parentData, lifetimeMs }: Preview): PreviewSummary["State"] {
  if (removal !== undefined) return "removing";
  if (parentData === "restoring") return "restoring";
  return lifetimeMs === undefined ? "reserved" : "deployed";
}
