import { limits } from "../shared/limit.ts";

const maxNameLength = 255;
const pathComponent = "[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*";
const path = new RegExp(`^${pathComponent}(?:/${pathComponent})*$`);
const label = "[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?";
const domain = new RegExp(`^(?:${label}(?:\\.${label})*|\\[[0-9a-fA-F:]+\\])(?::\\d+)?$`);
const tag = /^\w[\w.-]{0,127}$/;
const digest = /^[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}$/;

/** Whether Docker accepts the reference as `[domain/]path[:tag][@digest]`. */
export function isImageReference(reference: string): boolean {
  if (reference.length > limits.imageLengthMax) return false;
  if (/^[0-9a-f]{64}$/.test(reference)) return false; // Docker does not accept an image id as a name.
  const at = reference.indexOf("@");
  if (at >= 0 && !digest.test(reference.slice(at + 1))) return false;
  const nameWithTag = at >= 0 ? reference.slice(0, at) : reference;
  const colon = nameWithTag.lastIndexOf(":");
  const hasTag = colon > nameWithTag.lastIndexOf("/");
  if (hasTag && !tag.test(nameWithTag.slice(colon + 1))) return false;
  const name = hasTag ? nameWithTag.slice(0, colon) : nameWithTag;
  return name.length <= maxNameLength && isRepositoryName(name);
}

function isRepositoryName(name: string): boolean {
  const slash = name.indexOf("/");
  const first = slash < 0 ? "" : name.slice(0, slash);
  const hasDomain = /[.:]/.test(first) || first === "localhost" || first !== first.toLowerCase();
  return hasDomain ? domain.test(first) && path.test(name.slice(slash + 1)) : path.test(name);
}
