import type { StackDeployResponse } from "../../model/stack/api.ts";
import type { ClientContext } from "../context.ts";
import { enforceStrict, printWarnings } from "./warnings.ts";

/* Shows the managers' warnings about a deploy or rollback, and lets --strict refuse it. */

export interface Review {
  readonly options: { readonly strict?: boolean | undefined };
}

export interface Submission {
  readonly response: StackDeployResponse;
  /** The client's own warnings about the response. --strict accepts them. */
  readonly remarks?: readonly string[];
}

type Sender = (isDryRun: boolean) => Promise<Submission>;

/** Sends the request, after a dry run if a warning could prevent the request. Prints each warning once. */
export async function submitReviewed(
  context: ClientContext,
  review: Review,
  send: Sender,
): Promise<StackDeployResponse> {
  const printed = new Set<string>();
  if (review.options.strict === true) await previewReviewed(context, review, send, printed);
  const submission = await send(false);
  printNew(context, submission, printed);
  return submission.response;
}

export async function previewReviewed(
  context: ClientContext,
  { options }: Review,
  send: Sender,
  printed = new Set<string>(),
): Promise<StackDeployResponse> {
  const submission = await send(true);
  printNew(context, submission, printed);
  const { Warnings, Notes } = submission.response;
  const notes = new Set(Notes);
  enforceStrict(options, Warnings.filter((warning) => !notes.has(warning)).length);
  return submission.response;
}

function printNew({ terminal }: ClientContext, { response, remarks = [] }: Submission, printed: Set<string>): void {
  const warnings = [...remarks, ...response.Warnings].filter((warning) => !printed.has(warning));
  printWarnings(terminal, warnings, response.Notes, response.Confirmations);
  for (const warning of warnings) printed.add(warning);
}
