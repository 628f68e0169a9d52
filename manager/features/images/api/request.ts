import { asString, getField } from "../../../../base/json.ts";
import { toPrintable } from "../../../../base/printable.ts";
import { type ImagePlatform, isDigest } from "../../../../model/image/image.ts";
import { imageLimits } from "../../../../model/image/limits.ts";
import { normalizeTag } from "../../../../model/image/lookup.ts";
import { isImageReference } from "../../../../model/parse/image-reference.ts";
import { missingLayersRequestSchema, pushRequestSchema } from "../../../../model/parse/image-request.ts";
import { readDocument } from "../../../../model/parse/schema.ts";
import { badRequest } from "../../../../model/shared/error.ts";
import { splitPreviewStack } from "../../../../model/shared/preview.ts";
import type { Call } from "../../../api/call.ts";
import { readJson } from "../../../api/http/body.ts";
import { coversStack, getDefaultStack } from "../../../authz/rbac/images.ts";
import { coversPreview, getPreviewHint } from "../../../authz/rbac/previews.ts";
import { PermissionDeniedError } from "../../../authz/rbac/routes.ts";

/** Returns the `stack` parameter, or undefined if it is absent. Throws FORBIDDEN if the caller may not use that stack. */
export function parseOptionalStack({ query, caller }: Call): string | undefined {
  const stack = query.get("stack") ?? "";
  if (stack === "") return undefined;
  if (!/^[a-zA-Z0-9][\w.-]{0,62}$/.test(stack))
    throw badRequest(`invalid stack ${quote(stack)}: use at most 63 letters, digits, dots, dashes and underscores`);
  if (coversStack(caller, stack)) return stack;
  throw new PermissionDeniedError(
    `${caller.name} (role ${caller.role}) lacks permission to use the images of stack ${stack}${getPreviewHint(caller, stack)}`,
  );
}

/**
 * Whether the `stack` parameter names a preview that the caller cannot see, but may be about to create. A dry run does
 * not reserve the name, so reads treat such a stack as empty.
 */
export function isUnreservedPreview({ query, caller }: Call): boolean {
  const stack = query.get("stack") ?? "";
  const name = splitPreviewStack(stack);
  return name !== undefined && !coversStack(caller, stack) && coversPreview(caller, name);
}

/** Returns the stack that a push goes to, or "" for no stack. */
export function parseStack(call: Call): string {
  const stack = parseOptionalStack(call) ?? getDefaultStack(call.caller);
  if (stack !== undefined) return stack;
  throw badRequest(`${call.caller.name} has access to several stacks: select the image's stack with --stack`);
}

export function parseDiffId(value: string | null, field: string): string {
  if (isDigest(value)) return value;
  throw badRequest(`invalid ${field} ${quote(value ?? "")}: use "sha256:" followed by 64 hexadecimal digits`);
}

export function parseDiffIds(call: Call): readonly string[] {
  const { DiffIDs } = readDocument(missingLayersRequestSchema, readJson(call));
  return [...new Set(DiffIDs.map((diffId, index) => parseDiffId(diffId, `DiffIDs[${index}]`)))];
}

/** The config file of one platform of a pushed image. */
export interface ImageConfig {
  readonly bytes: Buffer;
  readonly platform: ImagePlatform;
  readonly diffIds: readonly string[];
}

export interface ImagePush {
  /** Normalized, such as "app:latest". */
  readonly name: string;
  /** Sorted by platform, so that the order in the request does not change the digest. */
  readonly configs: readonly ImageConfig[];
}

export function parsePush(call: Call): ImagePush {
  const { Name, Configs } = readDocument(pushRequestSchema, readJson(call));
  if (!isImageReference(Name) || Name.includes("@"))
    throw badRequest(`invalid Name ${quote(Name)}: use an image name in lower case without a digest, such as app:v2`);
  if (Configs.length === 0) throw badRequest("Configs is empty: send the image's config file for each platform");
  const configs = Configs.map((encoded, index) => parseConfig(encoded, `Configs[${index}]`));
  const configsByPlatform = [...Map.groupBy(configs, ({ platform }) => formatPlatform(platform))];
  const [duplicate] = configsByPlatform.find(([, group]) => group.length > 1) ?? [];
  if (duplicate !== undefined)
    throw badRequest(`Configs lists platform ${duplicate} twice: send one config per platform`);
  const sortedConfigs = configsByPlatform
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .flatMap(([, group]) => group);
  return { name: normalizeTag(Name), configs: sortedConfigs };
}

function formatPlatform({ os, architecture, variant }: ImagePlatform): string {
  return `${os}/${architecture}${variant === undefined ? "" : `/${variant}`}`;
}

function parseConfig(encoded: string, field: string): ImageConfig {
  const bytes = Buffer.from(encoded, "base64");
  let config: unknown;
  try {
    config = JSON.parse(bytes.toString("utf8"));
  } catch {
    throw badRequest(`invalid ${field}: send the image's JSON config file in base64`);
  }
  const readPlatformField = (key: string): string => {
    const fieldValue = asString(getField(config, key));
    if (/^[a-z0-9_.]{1,32}$/.test(fieldValue)) return fieldValue;
    throw badRequest(`invalid ${field}: ${key} must be a name such as linux, arm64 or v8, not ${quote(fieldValue)}`);
  };
  const hasVariant = (getField(config, "variant") ?? "") !== "";
  const platform = {
    os: readPlatformField("os"),
    architecture: readPlatformField("architecture"),
    ...(hasVariant && { variant: readPlatformField("variant") }),
  };
  const diffIds = getField(getField(config, "rootfs"), "diff_ids");
  if (!Array.isArray(diffIds) || diffIds.length === 0 || diffIds.length > imageLimits.layersMax)
    throw badRequest(`invalid ${field}: rootfs.diff_ids must list 1 to ${imageLimits.layersMax} layers`);
  return { bytes, platform, diffIds: diffIds.map((diffId) => parseDiffId(asString(diffId), `diff ID in ${field}`)) };
}

function quote(value: string): string {
  return JSON.stringify(toPrintable(value.length > 80 ? `${value.slice(0, 80)}…` : value));
}
