/**
 * Normalizes an image reference to its short form. Drops docker.io prefixes, and adds `:latest` if there is no tag or
 * digest.
 */
export function withTag(image: string): string {
  const familiarName = toFamiliarName(image);
  return familiarName.includes("@") || hasTag(familiarName) ? familiarName : `${familiarName}:latest`;
}

/** Formats an image for tables. The digest is dropped unless the image has no tag. */
export function withoutDigest(image: string): string {
  const [name = "", digest] = image.split("@");
  return digest !== undefined && hasTag(name) ? toFamiliarName(name) : toFamiliarName(image);
}

/** Cuts each image digest in the text to twelve digits, like an image ID. */
export function shortenDigests(text: string): string {
  return text.replace(/(@sha256:[0-9a-f]{12})[0-9a-f]+/g, "$1");
}

/** Returns the registry key under which the image's credentials are stored. */
export function getRegistry(image: string): string {
  const [first = "", ...rest] = image.split("/");
  const hasRegistryHost = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  return hasRegistryHost && first !== "docker.io" && first !== "index.docker.io"
    ? first
    : "https://index.docker.io/v1/";
}

/** Whether a Docker Engine would accept the text as an image reference. */
export function isImageReference(image: string): boolean {
  const path = "[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*";
  const host = "(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?";
  const pattern = `^(?:${host}/)?${path}(?:/${path})*(?::[\\w][\\w.-]{0,127})?(?:@[A-Za-z][A-Za-z0-9]*:[0-9a-fA-F]{32,})?$`;
  return new RegExp(pattern).test(image);
}

/** Whether the image name has a tag. A colon before the last slash separates the registry's port, not a tag. */
function hasTag(name: string): boolean {
  return /:./s.test(name.slice(name.lastIndexOf("/") + 1));
}

function toFamiliarName(image: string): string {
  return image.replace(/^(?:index\.)?docker\.io\//, "").replace(/^library\/(?=[^/]+$)/, "");
}
