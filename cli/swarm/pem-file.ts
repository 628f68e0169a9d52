import { readFileSync } from "node:fs";
import { getErrorMessage } from "../../base/error.ts";
import { CliFailure } from "../failure.ts";
import type { Flag } from "../flag.ts";

/** A flag that takes the path of a PEM file and yields the file's content. */
export function pemFile(help: string): Flag<string | undefined> {
  return { help, placeholder: "pem-file", initial: undefined, read: readPem };
}

export function readPem(path: string): string {
  const text = contentOf(path);
  if (!/-----BEGIN [^-]+-----/.test(text)) throw new CliFailure(`${path} is not in PEM format`);
  return text;
}

function contentOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    throw new CliFailure(getErrorMessage(error));
  }
}
