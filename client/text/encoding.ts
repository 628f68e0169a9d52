import { CliError } from "../error.ts";

/** `name` names the file in the error. A replaced character would be hard to find in a password. */
export function decodeText(bytes: Uint8Array, name: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new CliError(`${name} is not valid UTF-8: save it as UTF-8`);
  }
}

/** Encodes base64 without Node's Buffer, because the dashboard also runs this code in the browser. */
export function toBase64(content: string | Uint8Array): string {
  const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
