import { isEngineImageName, specImageLabel } from "../../../model/image/engine-name.ts";
import { asObject, asString, getField } from "../json.ts";

type Document = Readonly<Record<string, unknown>>;

/**
 * In an entry of the container list, replaces the internal name of an image from the cluster's image store with the
 * image name from the service spec.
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
