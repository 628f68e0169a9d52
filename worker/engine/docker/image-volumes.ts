import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { ImageInspection } from "./images.ts";

/** Reads the paths that images declare with `VOLUME`. Every new task needs them. */
export class ImageVolumes {
  readonly #http: DockerHttp;
  /** Holds only references with a digest, because a tag can move to another image. */
  readonly #byReference = new Map<string, Promise<readonly string[]>>();

  constructor(http: DockerHttp) {
    this.#http = http;
  }

  /** Throws "absent" if the image does not exist, unless its paths are cached. */
  async list(image: string): Promise<readonly string[]> {
    const paths = this.#byReference.get(image) ?? this.#inspect(image);
    if (image.includes("@sha256:")) this.#byReference.set(image, paths);
    try {
      return await paths;
    } catch (error) {
      this.#byReference.delete(image);
      throw error;
    }
  }

  clear(): void {
    this.#byReference.clear();
  }

  async #inspect(image: string): Promise<readonly string[]> {
    const { Config } = (await this.#http.call({ path: `/images/${image}/json` })) as ImageInspection;
    return Object.keys(Config?.Volumes ?? {});
  }
}
