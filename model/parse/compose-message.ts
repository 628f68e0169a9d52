import type { ComposeContainer, ComposeMount, ComposeProject, UnusedComposeVolume } from "../stack/compose-takeover.ts";
import { boundedString, count, type Field, flag, list, objectSchema, readDocument } from "./schema.ts";

/* These functions validate a node's replies about Docker Compose. They throw BAD_REQUEST. */

/** Leaves out the characters that could forge a line of a confirmation. */
function printable(maxLength: number): Field<string> {
  const field = boundedString(maxLength);
  return { ...field, read: (value, path) => field.read(value, path)?.replace(/\p{Cc}/gu, "?") };
}

const [name, path] = [printable(512), printable(4_096)];

/** Linux limits each argument and each environment variable to 128 KiB. */
const strings = list(boundedString(131_072));

export const composeSettingsSchema = objectSchema(
  { env: strings, imageEnv: strings, command: strings, imageCommand: strings },
  { defaults: { env: [], imageEnv: [], command: [], imageCommand: [] } },
);

const container = objectSchema<ComposeContainer>(
  {
    id: name,
    name,
    service: name,
    image: name,
    digest: name,
    isRunning: flag,
    restartPolicy: name,
    dependsOn: list(
      objectSchema<ComposeContainer["dependsOn"][number]>(
        { service: name, needsHealth: flag },
        { defaults: { service: "", needsHealth: false } },
      ),
    ),
    ports: list(count, 65_535),
    openPorts: list(name, 65_535),
    neighbors: list(name),
    settings: composeSettingsSchema,
    mounts: list(
      objectSchema<ComposeMount>(
        { source: path, target: path, isWritable: flag },
        { defaults: { source: "", target: "", isWritable: false } },
      ),
    ),
  },
  {
    defaults: {
      ...{ id: "", name: "", service: "", image: "", isRunning: false, restartPolicy: "no" },
      ...{ dependsOn: [], ports: [], openPorts: [], mounts: [] },
    },
  },
);

export function parseComposeProjects(json: unknown): readonly ComposeProject[] {
  const defaults = { name: "", directory: "", containers: [] };
  const fields = { name, directory: path, containers: list(container) };
  return readList(objectSchema<ComposeProject>(fields, { defaults }), json);
}

export const unusedComposeVolumeSchema = objectSchema(
  {
    name,
    project: name,
    /** The volume's key in the compose file. */
    key: name,
  },
  { defaults: { name: "", project: "", key: "" } },
);

export function parseUnusedComposeVolumes(json: unknown): readonly UnusedComposeVolume[] {
  return readList(unusedComposeVolumeSchema, json);
}

function readList<Item>(item: Field<Item>, json: unknown): readonly Item[] {
  const schema = objectSchema<{ readonly all: readonly Item[] }>({ all: list(item) }, { defaults: { all: [] } });
  return readDocument(schema, { all: json }).all;
}
