import { SkeinError } from "../shared/error.ts";
import { everyLoss, splitLossNames } from "../shared/loss-names.ts";
import type { Labels } from "./meta.ts";

export type LossKind =
  | "data"
  | "image"
  | "secret"
  | "majority"
  | "access"
  | "backups"
  | "standby"
  | "variable"
  | "setting"
  | "compose";

/** Something that a write would give up. The leader refuses the write unless the client accepts the loss. */
export interface Loss {
  readonly Kind: LossKind;
  /** Identifies the thing that is given up, such as `shop_data` or `backups:shop_data`. It has no commas or spaces. */
  readonly Name: string;
  /** The service whose change causes the loss. */
  readonly Service?: string;
  /** Describes the loss, and how to avoid it. */
  readonly Message: string;
}

/** Service or node label: the comma-separated names of the losses that a write accepts. */
export const acceptLabel = "skein.accept";

/** Names a loss. Data is named by its volume or path alone. */
export function toLossName(kind: LossKind, subject: string): string {
  return `${kind === "data" ? "" : `${kind}:`}${subject}`.replaceAll(/[\s,]/g, "_");
}

export function listAcceptedNames(labels: Labels): readonly string[] {
  return splitLossNames(labels[acceptLabel]).filter((name) => name !== everyLoss);
}

/** The object on which a client without `--yes` sets the label. Requests that only Skein has take a query parameter. */
export type LabelHolder = "service" | "node" | "none";

const listedLossesMax = 50;

/** The gate's refusal. The response has the losses next to Docker's `message`. */
export class LossError extends SkeinError<"CONFLICT"> {
  readonly losses: readonly Loss[];
  readonly holder: LabelHolder;
  /** Includes the losses that are already accepted, because the suggested value replaces the current value. */
  readonly names: string;
  constructor(losses: readonly Loss[], holder: LabelHolder, names: string) {
    const alternative =
      holder === "none"
        ? `send the query parameter accept=${names}`
        : `set the ${holder} label ${acceptLabel}=${names}`;
    const lines = losses.slice(0, listedLossesMax).map(({ Message }) => `- ${Message}`);
    const reason = [
      `nothing was changed, because the request would cause ${losses.length === 1 ? "this loss" : "these losses"}:`,
      ...lines,
      ...(losses.length > lines.length ? [`- and ${losses.length - lines.length} more`] : []),
      `To accept, run the skein command with --yes. With another client, ${alternative}`,
    ].join("\n");
    super("CONFLICT", { reason });
    this.losses = losses;
    this.holder = holder;
    this.names = names;
  }
}
