import { serviceLabels } from "../../../../../model/labels/table/service.ts";
import { toSentence } from "../../data/error-text.ts";

interface LabelFieldProps {
  readonly placeholder: string | undefined;
  readonly hint: string;
  readonly rejects: RegExp;
}

/** Returns the properties of the form field for a service label, from the label's declaration. */
export function describeLabelField(name: keyof typeof serviceLabels): LabelFieldProps {
  const declaration: { readonly default?: string; readonly defaultNote?: string; readonly description: string } =
    serviceLabels[name];
  const toText = (markdown: string): string => markdown.replaceAll(/`([^`]*)`/g, "“$1”");
  return {
    placeholder: declaration.default ?? (declaration.defaultNote && toText(declaration.defaultNote)),
    hint: toSentence(toText(declaration.description)),
    rejects: new RegExp(`^Label ${name}[: =]`),
  };
}
