/** Builds the query for /images/create. It always includes a tag, because the engine would otherwise pull all tags. */
export function buildPullQuery(image: string): { readonly fromImage: string; readonly tag: string } {
  const at = image.indexOf("@");
  if (at >= 0) return { fromImage: withoutTag(image.slice(0, at)), tag: image.slice(at + 1) };
  const name = withoutTag(image);
  return { fromImage: name, tag: name === image ? "latest" : image.slice(name.length + 1) };
}

/** Removes the tag from an image name. A colon before the last slash introduces a registry port, not a tag. */
function withoutTag(name: string): string {
  const colon = name.lastIndexOf(":");
  return colon > name.lastIndexOf("/") ? name.slice(0, colon) : name;
}
