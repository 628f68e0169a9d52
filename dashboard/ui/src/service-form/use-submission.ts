import { useState } from "react";
import { type Api, ApiError, ignoreNotFound, UnavailableError } from "../../../../client/api/api.ts";
import type { Service } from "../../../../model/api/responses.ts";
import { parseAutoscale } from "../../../../model/labels/features/autoscaling.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { describeChanges } from "../../../../model/service/spec-change.ts";
import { createBrowserContext } from "../compose/context.ts";
import { toSentence } from "../data/error-text.ts";
import { useOperation } from "../data/use-operation.ts";
import type { ConcurrentChange } from "./review.tsx";
import { blankSpec, type Errors, type Form } from "./spec/form.ts";
import type { Catalog } from "./spec/lists.ts";
import { mergeForm } from "./spec/merge.ts";
import { imageField } from "./spec/service-fields.ts";
import { formErrorLocation, locateServerError, validateForm } from "./spec/validate.ts";
import { type ImageOptions, prepareRequest, type Request, type SavedService, sendRequest } from "./submit.ts";

/** The user's edits, and the version of the service that they apply to. */
export interface Draft {
  /** Undefined for a new service. */
  readonly service: Service | undefined;
  readonly form: Form;
  readonly imageOptions: ImageOptions;
  readonly concurrent?: ConcurrentChange;
}

type Step =
  | { readonly kind: "editing"; readonly errors: Errors }
  | { readonly kind: "reviewing"; readonly request: Request }
  | { readonly kind: "applied"; readonly saved: SavedService };

interface Submission {
  readonly step: Step;
  readonly isBusy: boolean;
  readonly error: string;
  readonly review: () => void;
  readonly apply: () => void;
  /** Cancels any request, and returns to the form. */
  readonly edit: () => void;
}

const editing: Step = { kind: "editing", errors: {} };

/** Manages the submission of the user's edits: first the review step, and then the request that applies them. */
export function useSubmission(draft: Draft, setDraft: (draft: Draft) => void, catalog: Catalog): Submission {
  const [step, setStep] = useState(editing);
  const name = draft.service === undefined ? "Create service" : `Update ${draft.service.Spec.Name}`;
  const { start, cancel, isBusy, error } = useOperation(name);

  const review = async (signal: AbortSignal): Promise<void> => {
    const { api } = createBrowserContext(undefined, signal);
    const current = draft.service && (await fetchService(api, draft.service));
    const merged = current === undefined ? draft : rebase(draft, current, catalog);
    signal.throwIfAborted();
    setDraft(merged);
    const base = current?.Spec ?? blankSpec;
    const { spec, errors } = validateForm(base, merged.form, catalog);
    if (Object.keys(errors).length > 0) return setStep({ kind: "editing", errors });
    const request = await prepareRequest(api, base, spec, getEffectiveImageOptions(merged, base));
    signal.throwIfAborted();
    const { lookupError, image } = request;
    // Report a failed lookup as an error if the user asked for the latest digest.
    if (lookupError !== undefined && request.spec === spec)
      setStep({ kind: "editing", errors: { image: `failed to look up the digest of ${image}: ${lookupError}` } });
    else setStep({ kind: "reviewing", request });
  };

  const apply = async (request: Request, signal: AbortSignal): Promise<void> => {
    const { api } = createBrowserContext(undefined, signal);
    try {
      const saved = await sendRequest(api, draft.service, request);
      setStep({ kind: "applied", saved });
    } catch (reason) {
      if (signal.aborted || reason instanceof UnavailableError) throw reason;
      if (!(reason instanceof ApiError)) {
        if (String(reason).includes("modified concurrently")) return await review(signal);
        throw reason;
      }
      if (reason.status === 404 && draft.service) await fetchService(api, draft.service);
      const [location = formErrorLocation] = Object.keys(locateServerError(reason.reason, draft.form, catalog));
      if (location === formErrorLocation) throw reason;
      setStep({ kind: "editing", errors: { [location]: toSentence(reason.reason) } });
    }
  };

  return {
    step,
    isBusy,
    error,
    // The review step changes nothing, so do not show a notice if it is cancelled.
    review: () => void start((signal) => review(signal).catch((reason) => signal.aborted || Promise.reject(reason))),
    apply: () => step.kind === "reviewing" && void start((signal) => apply(step.request, signal)),
    edit: () => {
      if (isBusy) cancel();
      setStep(editing);
    },
  };
}

async function fetchService(api: Api, { ID, Spec }: Service): Promise<Service> {
  const current = await ignoreNotFound(api.get<Service>(`/services/${ID}`));
  if (current === undefined)
    throw new Error(`Service ${Spec.Name} was removed while you were editing it, so your changes cannot be applied.`);
  return current;
}

/** Turns off `pullsLatest` if the user has changed the image, because the form hides that option in this case. */
function getEffectiveImageOptions({ form, imageOptions }: Draft, base: ServiceSpec): ImageOptions {
  return { ...imageOptions, pullsLatest: imageOptions.pullsLatest && form.values["image"] === imageField.read(base) };
}

/** Reapplies the user's edits to the service's current version, and records what other clients have changed. */
function rebase(draft: Draft, current: Service, catalog: Catalog): Draft {
  const base = draft.service?.Spec ?? blankSpec;
  const { form, conflicts } = mergeForm(base, draft.form, current.Spec, catalog);
  // Do not report the autoscaler's replica count as a concurrent change, because the form never overwrites it.
  const isAutoscaled = parseAutoscale(current.Spec) !== undefined;
  const changes = describeChanges(isAutoscaled ? { ...base, Mode: current.Spec.Mode } : base, current.Spec);
  if (changes.length === 0 && conflicts.length === 0) return { ...draft, service: current, form };
  const concurrent = {
    changes: [...new Set([...(draft.concurrent?.changes ?? []), ...changes])],
    conflicts: [...new Set([...(draft.concurrent?.conflicts ?? []), ...conflicts])],
  };
  return { ...draft, service: current, form, concurrent };
}
