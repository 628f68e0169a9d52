import type { CliError } from "../../error.ts";
import type { Compose } from "../schema/compose-file.ts";
import type { Volume } from "../schema/volume.ts";
import { type SourceKind, UploadError } from "./uploads.ts";

/* Suggests replacements for a local mount that can be neither kept nor uploaded. The most likely fix comes first. */

type Fix = "volume" | "read-only" | "node path" | "image" | "parent volume" | "project file" | "create";

const fixesByKind: Readonly<Record<Exclude<SourceKind, "missing">, readonly Fix[]>> = {
  "settings directory": ["read-only", "volume", "node path"],
  "code directory": ["image", "volume", "node path"],
  "asset file": ["read-only", "node path"],
  "data directory": ["volume", "node path"],
  "data file": ["parent volume", "read-only", "node path"],
  "large file": ["image", "node path"],
};

/** A source that cannot be inspected may be a file, and a volume would turn its target into a directory. */
const fileNamePattern = /(?:[^/]\.(?!d$)[a-z]\w{0,9}|[a-z]file|\/\.env)$/i;

export function selectFixes({ target = "", read_only: isReadOnly }: Volume, error: CliError): readonly Fix[] {
  const kind = error instanceof UploadError ? error.kind : undefined;
  if (kind !== undefined && kind !== "missing") return fixesByKind[kind];
  if (isReadOnly !== true && !fileNamePattern.test(target)) return ["volume", "project file", "node path"];
  return kind === "missing" ? ["create", "node path"] : ["node path", "project file", "image"];
}

export function formatFixes(fixes: readonly Fix[], volume: Volume, compose: Compose, isSingleNode: boolean): string {
  const { source, localSource, target, read_only: isReadOnly } = volume;
  const name = suggestVolumeName(volume, compose);
  const mode = isReadOnly === true ? ":ro" : "";
  const texts: Readonly<Record<Fix, string>> = {
    volume: `To store data, write "${name}:${target}${mode}" and add "${name}:" to the top-level volumes (the volume starts empty: fill it with "skein volume import")`,
    "read-only": `To upload it read-only, write "${localSource}:${target}:ro"`,
    "node path": isSingleNode
      ? `To keep files that are on the node, write their path there: "/absolute/path:${target}${mode}". To start without them, create ${source} on the node`
      : `To use a path that exists on the nodes, write "/absolute/path:${target}${mode}"`,
    image: "To ship it with the service, copy it into the image, and remove the mount",
    "parent volume": "To store data, mount a named volume on a directory",
    "project file": "To upload files, mount a small file or directory of the project with :ro",
    create: `To upload it, create ${localSource}`,
  };
  return fixes.map((fix) => texts[fix]).join(". ");
}

/** The name comes from the whole source, so that only the mounts that shared a directory will share a volume. */
function suggestVolumeName({ localSource }: Volume, { volumes = {} }: Compose): string {
  let name = localSource?.match(/[a-z\d]+/gi)?.join("-") ?? "project";
  while (Object.hasOwn(volumes, name)) name += "-data";
  return name;
}
