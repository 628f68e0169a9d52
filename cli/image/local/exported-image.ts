import { getContentDigest } from "../../../base/io/digest.ts";
import { CliError } from "../../../client/error.ts";
import type { Platform } from "../../../model/image/api.ts";
import type { FileRange } from "./spool.ts";

/** An image that was read from the local Docker. */
export interface ExportedImage {
  /** One config for each platform. */
  readonly configs: readonly ImageConfig[];
  /**
   * Returns the image's layers, keyed by diff ID. The result includes every requested layer that is part of the image,
   * and may include other layers too. Each layer may be compressed or uncompressed.
   */
  readLayers(diffIds: readonly string[]): Promise<ReadonlyMap<string, FileRange>>;
}

/** The engine could not export single layers. The image can still be exported with `docker save`. */
export class PartialExportError extends CliError {}

export interface ImageConfig {
  readonly content: Buffer;
  /** The digest of the image config. */
  readonly id: string;
  readonly platform: Platform;
  readonly diffIds: readonly string[];
}

interface ConfigFile {
  readonly os?: string;
  readonly architecture?: string;
  readonly rootfs?: { readonly diff_ids?: readonly string[] | null };
}

export function parseConfig(content: Buffer): ImageConfig {
  // The cast follows the OCI image specification. The managers validate the config.
  const { os = "", architecture = "", rootfs } = JSON.parse(content.toString()) as ConfigFile;
  return {
    content,
    id: getContentDigest(content),
    platform: { OS: os, Architecture: architecture },
    diffIds: rootfs?.diff_ids ?? [],
  };
}
