import { isUnpinnedFormOf } from "./canonical-spec.ts";

export function isSameImage(left: string, right: string): boolean {
  const [leftId, rightId] = [left, right].map((image) => image.split("@").at(-1));
  return leftId === rightId || isUnpinnedFormOf(left, right) || isUnpinnedFormOf(right, left);
}

export function shortenImage(image: string): string {
  return image.replace(/(@sha256:[\da-f]{12})[\da-f]+$/, "$1");
}
