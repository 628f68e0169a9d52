import { getCredentialsHint } from "../../../model/service/registry-auth.ts";
import type { StackObjectChange } from "../../../model/stack/api.ts";
import type { FileService } from "../../stack/request.ts";

/** Explains which image an existing service runs after a revision whose registry lookup has failed. */
export function describeUnresolvedImages(
  services: readonly FileService[],
  changes: readonly StackObjectChange[],
): readonly string[] {
  return services.flatMap(({ spec, before, lookupError }) => {
    if (before === undefined || lookupError === undefined) return [];
    const { Image } = spec.TaskTemplate.ContainerSpec;
    const change = changes.find(({ Kind, Name }) => Kind === "service" && Name === spec.Name);
    const effect = change && describeEffect(change, before.Spec.TaskTemplate.ContainerSpec.Image);
    if (effect === undefined || Image.includes("@")) return [];
    const hint = getCredentialsHint(lookupError);
    return `failed to resolve image ${Image}: ${lookupError.trim()}${hint === undefined ? "" : ` - ${hint}`}. ${effect}`;
  });
}

function describeEffect({ Name, Effect, KeptImage }: StackObjectChange, previousImage: string): string | undefined {
  if (KeptImage !== undefined) return `Service ${Name} keeps running ${KeptImage}`;
  if (previousImage.includes("@"))
    return `Service ${Name} is no longer pinned to a digest: each node pulls the tag, or uses its cached image`;
  if (Effect === "restart") return undefined;
  return `The tasks of ${Name} keep running the image that they were started with. To pull the tag again, run: skein service update --force ${Name}`;
}
