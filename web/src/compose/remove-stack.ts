import { removeStack } from "../../../cli/stack/remove.ts";
import { browserContext } from "./context.ts";

/** Throws what `skein stack rm` would have printed, if something stays. */
export async function remove(stack: string): Promise<void> {
  const printed: string[] = [];
  const outcome = await removeStack(
    browserContext((text) => printed.push(text)),
    stack,
  );
  if (outcome !== "removed") throw new Error(printed.join(""));
}
