import { isEngineImageName, specImageLabel } from "../../../model/image/engine-name.ts";
import { asObject, asString, getField } from "../json.ts";

type Document = Readonly<Record<string, unknown>>;

/**
 * Rewrites the image name in an entry of the container list. An image from the cluster's image store has an internal
 * name on the engine. That name is replaced with the image name from the service spec.
 */
export function withListedImage(container: Document): Document {
  const Image = asString(getField(container["Labels"], specImageLabel));
  return Image !== "" && isEngineImageName(asString(container["Image"])) ? { ...container, Image } : container;
}

/** Like `withListedImage`, for a container's inspect response. */
export function withInspectedImage(container: Document): Document {
  const config = asObject(container["Config"]);
  const Config = withListedImage(config);
  return Config === config ? container : { ...container, Config };
}
