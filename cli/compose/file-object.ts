import { resolve } from "node:path/posix";
import { withKey } from "../text/words.ts";
import { fail } from "./place.ts";
import { external, objectName, oneOfTexts, pairs, record, type Shape, text } from "./shape.ts";

function refusedKey(why: string): Shape<undefined> {
  return (_, place) => fail(place, `not supported by services: ${why}`);
}

const absolutePath: Shape<string> = (value, place) => resolve(place.source.directory, text(value, place));

const fields = {
  name: objectName,
  file: absolutePath,
  environment: text,
  external,
  labels: pairs,
  driver: refusedKey("secrets are stored by the managers; remove this key and specify a file"),
  driver_opts: refusedKey("remove this key"),
  template_driver: oneOfTexts("golang"),
};
const secretRecord = record(fields);
const configRecord = record({ ...fields, content: text });

/**
 * A top-level secret or config. `value` holds its environment variable's value, because an included file may have a
 * different environment.
 */
export type FileObject = ReturnType<typeof configRecord> & { readonly value?: string };

export const secretObject = withValue(secretRecord);
export const configObject = withValue(configRecord);

function withValue(shape: Shape<FileObject>): Shape<FileObject> {
  return (value, place) => {
    const read = shape(value, place);
    if (read.environment === undefined) return read;
    return { ...read, ...withKey("value", place.source.variables[read.environment]) };
  };
}

/** Strips the resolved environment variable values, which may be passwords. */
export function withoutValues(objects: Readonly<Record<string, FileObject>> | undefined) {
  if (objects === undefined) return undefined;
  return Object.fromEntries(Object.entries(objects).map(([name, { value: _, ...object }]) => [name, object]));
}
