import type { ImageContent, Layer } from "../../../model/image/image.ts";
import type { ImageCopy } from "../../../model/image/node-protocol.ts";
import type { NodeId } from "../../../model/shared/id.ts";

/** The commands that change the image store. */
export type ImageCommand =
  /** Records a layer that a node has stored and verified. */
  | { readonly kind: "saveLayer"; readonly stack: string; readonly layer: Layer; readonly nodeId: NodeId }
  /** Removes the records of uploaded layers, so that the next push uploads them again. */
  | { readonly kind: "discardLayers"; readonly stack: string; readonly diffIds: readonly string[] }
  | {
      /**
       * Adds an untagged image. The leader then arranges for the image's blobs to be copied from the nodes in `seeds`
       * to the nodes that must store the image.
       */
      readonly kind: "stageImage";
      readonly stack: string;
      readonly digest: string;
      readonly content: ImageContent;
      readonly seeds: readonly NodeId[];
      /** See `ImageOwner.source`. */
      readonly source?: string;
      /** See `StoredImage.isUnprivileged`. */
      readonly isUnprivileged?: true;
    }
  /** Completes a push by pointing the stack's tag at an image that `stageImage` has added. */
  | { readonly kind: "tagImage"; readonly stack: string; readonly digest: string; readonly name: string }
  | {
      /** Removes the tags from the image, and deletes the image if nothing else refers to it. */
      readonly kind: "removeImage";
      readonly stack: string;
      readonly digest: string;
      readonly tags: readonly string[];
      /** Removes the tags even if a service runs the image. */
      readonly force: boolean;
    }
  /**
   * Sent by the leader. Records which nodes have each image, and selects more nodes for images that have too few
   * copies.
   */
  | { readonly kind: "placeImages"; readonly leaderId: NodeId; readonly reports: ImageReports }
  /** Sent by the leader. Deletes unused images and abandoned uploads. */
  | { readonly kind: "collectImages" };

/** The latest report of each connected node, by image digest. */
export type ImageReports = ReadonlyMap<NodeId, ReadonlyMap<string, ImageCopy>>;
