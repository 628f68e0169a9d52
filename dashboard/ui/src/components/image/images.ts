import type { Service } from "../../../../../model/api/responses.ts";
import type { ImageSummary } from "../../../../../model/image/api.ts";
import { compare } from "../../data/derive.ts";

export const imagesPath = "/skein/v1/images";

/** An image in the current spec of at least one service. */
export interface ServiceImage {
  readonly reference: string;
  readonly name: string;
  /** Empty if the spec does not pin a digest. */
  readonly digest: string;
  readonly services: readonly Service[];
}

export function listServiceImages(services: readonly Service[]): readonly ServiceImage[] {
  return [...Map.groupBy(services, ({ Spec }) => Spec.TaskTemplate.ContainerSpec.Image)]
    .map(([reference, users]) => {
      const [name = "", digest = ""] = reference.split("@");
      return { reference, name, digest, services: users };
    })
    .sort((left, right) => compare(left.reference, right.reference));
}

/**
 * Returns a unique list key. It includes the stack, because an image is listed once for each stack that has tagged it.
 */
export function getImageKey({ Digest, Stack }: ImageSummary): string {
  return `${Digest}/${Stack}`;
}

export function getImageName({ Tags, Source, Digest }: ImageSummary): string {
  return Tags.join(", ") || (Source ?? `untagged image ${shortenDigest(Digest)}`);
}

export function shortenDigest(digest: string): string {
  return digest.replace(/^sha256:/, "").slice(0, 12);
}
