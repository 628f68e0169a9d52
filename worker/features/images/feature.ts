import type { Engine } from "../../engine/engine.ts";
import type { FeatureHost, WorkerFeature } from "../../io/feature.ts";
import type { ImageSourceFactory } from "../../io/images/manager.ts";
import { ImageCache, type ImageCacheOptions } from "./cache.ts";
import { callImageCache } from "./cache-call.ts";
import { NodeImageStore } from "./store/store.ts";
import { StoredImagePuller } from "./stored-images.ts";

export interface ImagesOptions {
  /**
   * The directory in which this node stores images for the cluster's image store. Unlike the worker's state directory,
   * it is always on disk.
   */
  readonly imageStoreDirectory: string;
}

export function createImagesFeature(host: FeatureHost, { imageStoreDirectory }: ImagesOptions): WorkerFeature {
  const { engine, channels, clock, log, signal, assignments, waitFor, leaderClient } = host;
  const store = new NodeImageStore({ directory: imageStoreDirectory, channels, clock, log, signal });
  const call: ImageCacheOptions["call"] = (request, until) => callImageCache(leaderClient, request, until);
  return {
    topics: store.topics,
    channelHandlers: store.channelHandlers,
    imageStore: {
      directory: imageStoreDirectory,
      bytes: () => store.bytes,
      createSources: createImageSources(engine, store, { store, log, signal, assignments, waitFor, call }),
      keepCopy: (source) => store.keepCopy(source),
    },
    update({ changes, isFirst }) {
      if (isFirst || changes.some(({ kind }) => kind === "image" || kind === "blob" || kind === "self"))
        store.update(assignments());
    },
    stop: () => store.stop(),
  };
}

/** Without `cache`, only pushed images come from the store. */
export function createImageSources(
  engine: Engine,
  store: NodeImageStore,
  cache?: ImageCacheOptions,
): ImageSourceFactory {
  return (onNewImage) => {
    const pushed = new StoredImagePuller(engine, store, onNewImage);
    return { pushed, cache: cache && new ImageCache(engine, pushed, cache) };
  };
}
