/* The value of the query parameter `accept`, with which a client accepts the losses of a write. */

/** In the query parameter, this name accepts every loss. In the label `skein.accept`, it accepts nothing. */
export const everyLoss = "*";

export function joinLossNames(losses: readonly { readonly Name: string }[]): string {
  return [...new Set(losses.map(({ Name }) => Name))].join(",");
}

export function splitLossNames(text: string | undefined): readonly string[] {
  return (text ?? "").split(",").flatMap((name) => name.trim() || []);
}

/** A client sends this header if it asks the user about each loss, and then repeats the write. */
export const promptHeader = "skein-prompts-for-losses";
