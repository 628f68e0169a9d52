import { toPrintable } from "../../base/printable.ts";
import type { OutsideData } from "../service/outside-data.ts";
import { choice, type Field, list, objectSchema, text } from "./schema.ts";

const containerPath: Field<string> = {
  ...text,
  read: (value, path) => toPrintable((text.read(value, path) ?? "").slice(0, 1_000)),
};

/** The schema for the result of `findOutsideData` in a node's reply. */
export const outsideDataList: Field<readonly OutsideData[]> = list(
  objectSchema<OutsideData>(
    { kind: choice("anonymous-volume", "bind-mount", "nested-mount", "container-layer"), path: containerPath },
    { defaults: { kind: "bind-mount", path: "" } },
  ),
  1_000,
);
