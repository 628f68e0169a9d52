import { limits } from "../../../../../model/shared/limit.ts";
import { formatBytes, quoteShellArgument } from "../format.ts";
import type { FileKind } from "./usage.ts";

/** The state of the content fields. Each source keeps its value while another source is selected. */
export interface ContentInput {
  readonly source: "text" | "file" | "random";
  readonly text: string;
  /** `bytes` is missing if the file is too large or could not be read. */
  readonly file?: { readonly name: string; readonly size: number; readonly bytes?: Uint8Array } | undefined;
  readonly random: string;
}

export function createContent(text = ""): ContentInput {
  const bytes = crypto.getRandomValues(new Uint8Array(32));
  // Encode the random value as hexadecimal, which needs no escaping in URLs, shells or configuration files.
  return { source: "text", text, random: Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("") };
}

export function getMaxBytes(kind: FileKind): number {
  return (kind === "secret" ? limits.secretBytesMax : limits.configBytesMax) - 1;
}

function getBytes({ source, text, file, random }: ContentInput): Uint8Array {
  if (source === "file") return file?.bytes ?? new Uint8Array();
  return new TextEncoder().encode(source === "text" ? text : random);
}

export function getContentError(kind: FileKind, content: ContentInput): string {
  const { source, file } = content;
  if (source === "file" && file === undefined) return "Select a file.";
  const size = source === "file" ? (file?.size ?? 0) : getBytes(content).length;
  if (size === 0) return source === "file" ? "The file is empty." : "Enter the content.";
  if (size > getMaxBytes(kind))
    return `The content size is ${formatBytes(size)}. A ${kind} must be smaller than ${formatBytes(getMaxBytes(kind) + 1)}.`;
  return source === "file" && file?.bytes === undefined ? "The file could not be read. Select it again." : "";
}

export function encodeContent(content: ContentInput): string {
  return btoa(Array.from(getBytes(content), (byte) => String.fromCharCode(byte)).join(""));
}

export function decodeBase64(data: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(data), (character) => character.charCodeAt(0));
}

/** Returns undefined for binary content. */
export function decodeText(bytes: Uint8Array): string | undefined {
  try {
    return bytes.includes(0) ? undefined : new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Adds the content's source to a CLI command. The command never contains the content itself. */
export function withContentArgument(command: string, { source, file }: ContentInput): string {
  if (source === "random") return `openssl rand -hex 32 | tr -d '\\n' | ${command} -`;
  return `${command} ${source === "file" && file !== undefined ? quoteShellArgument(`./${file.name}`) : "FILE"}`;
}
