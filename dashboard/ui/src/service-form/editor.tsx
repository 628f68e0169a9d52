import { type ReactNode, type RefObject, useEffect, useMemo, useRef, useState } from "react";
import { Link, Redirect, useLocation, useSearch } from "wouter";
import type { Service } from "../../../../model/api/responses.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { Badge, LoadingOrError } from "../components/common.tsx";
import { Callout } from "../components/resource/callout.tsx";
import { Dialog } from "../components/ui/dialog.tsx";
import { Form } from "../components/ui/form.tsx";
import { PageHeader } from "../components/ui/layout.tsx";
import { getDrafts, useSavedDraft } from "../data/drafts.ts";
import { useClusterSelector } from "../data/live.ts";
import { getServicePath } from "../data/navigation.ts";
import { Basics, withStack } from "./basics.tsx";
import type { Editor } from "./inputs.tsx";
import { LeaveGuard } from "./leave-guard.tsx";
import { ConcurrentChangeNotice, Notice, ReviewDialog } from "./review.tsx";
import { Sections } from "./sections.tsx";
import { blankSpec, type Form as FormState, getRows, toForm } from "./spec/form.ts";
import { routes } from "./spec/lists.ts";
import { formErrorLocation, validateForm } from "./spec/validate.ts";
import type { ImageOptions, SavedService } from "./submit.ts";
import { useChoices } from "./use-choices.ts";
import { type Draft, useSubmission } from "./use-submission.ts";

const noImageOptions: ImageOptions = { pullsLatest: false, username: "", password: "" };

/** The form for a service. `service` is undefined for a new service. */
export function ServiceEditor({ service }: { readonly service: Service | undefined }): ReactNode {
  const stack = new URLSearchParams(useSearch()).get("stack") ?? "";
  const draftName = service === undefined ? `new service ${stack}` : `service ${service.ID}`;
  const saved = useSavedDraft<Draft>(draftName);
  if (saved === undefined) return <LoadingOrError />;
  return <ServiceForm key={saved.id} opened={service} draftName={draftName} saved={saved.draft} />;
}

interface ServiceFormProps {
  readonly opened: Service | undefined;
  readonly draftName: string;
  readonly saved: Draft | undefined;
}

function ServiceForm({ opened, draftName, saved }: ServiceFormProps): ReactNode {
  const blankForm = useBlankForm();
  const [draft, setDraft] = useState<Draft>(
    () =>
      saved ?? {
        service: opened,
        form: opened === undefined ? blankForm : toForm(opened.Spec),
        imageOptions: noImageOptions,
      },
  );
  const { service, form, imageOptions, concurrent } = draft;
  const base = service?.Spec ?? blankSpec;
  const original = useMemo(() => (base === blankSpec ? blankForm : toForm(base)), [base, blankForm]);
  const choices = useChoices(base);
  const { catalog } = choices;
  const submission = useSubmission(draft, setDraft, catalog);
  const { step, isBusy } = submission;
  const localErrors = useMemo(() => validateForm(base, form, catalog).errors, [base, form, catalog]);
  const element = useRef<HTMLFormElement>(null);
  useEffect(() => {
    if (step.kind === "editing" && Object.keys(step.errors).length > 0) element.current?.reportValidity();
  }, [step]);

  useRequestedRoute(element, original);

  const change = (part: Partial<Draft>): void => {
    submission.edit();
    setDraft({ ...draft, ...part });
  };
  const errors = { ...(step.kind === "editing" && step.errors), ...localErrors };
  const editor: Editor = { form, setForm: (changed) => change({ form: changed }), errors, choices };
  const isDirty = JSON.stringify([form, imageOptions]) !== JSON.stringify([original, noImageOptions]);
  const isUnsent = isDirty && step.kind !== "applied";
  useEffect(
    () => (isUnsent ? getDrafts().write(draftName, draft) : getDrafts().remove(draftName)),
    [isUnsent, draftName, draft],
  );
  const path = service === undefined ? "/services" : getServicePath({ id: service.ID, name: base.Name });
  const formError = step.kind === "editing" ? (errors[formErrorLocation] ?? submission.error) : "";
  return (
    <div className="service-form">
      <PageHeader
        title={service === undefined ? "Create service" : `Edit ${base.Name}`}
        parents={[["Services", "/services"], ...(service === undefined ? [] : [[base.Name, path] as const])]}
        status={isStopped(base) && <Badge tone="off">stopped</Badge>}
      />
      <Form ref={element} onSubmit={submission.review} onInvalidCapture={expandSections}>
        {saved !== undefined && isDirty && <Callout level="info">Your earlier input was restored.</Callout>}
        {concurrent !== undefined && step.kind === "editing" && <ConcurrentChangeNotice {...concurrent} />}
        <Basics {...{ base, editor, imageOptions }} setImageOptions={(options) => change({ imageOptions: options })} />
        <Sections editor={editor} original={original} />
        <div className="form-footer">
          {formError !== "" && (
            <p className="error" role="alert">
              {formError}
            </p>
          )}
          <Link className="button" href={path}>
            Cancel
          </Link>
          {/* Clear the server's errors on click. Otherwise they would prevent the form from being submitted again. */}
          <button type="submit" className="primary" disabled={isBusy} onClick={submission.edit}>
            {isBusy && step.kind === "editing" ? "Checking…" : service === undefined ? "Review" : "Review changes"}
          </button>
        </div>
      </Form>
      {step.kind === "reviewing" && (
        <ReviewDialog
          {...{ service, catalog, concurrent, isBusy }}
          request={step.request}
          error={submission.error}
          onApply={submission.apply}
          onClose={submission.edit}
        />
      )}
      {step.kind === "applied" ? (
        <Result {...step.saved} />
      ) : (
        isDirty && <LeaveGuard onDiscard={() => getDrafts().remove(draftName)} />
      )}
    </div>
  );
}

/**
 * Returns the form for a new service. The stack in the URL is preselected. A user who is limited to certain stacks gets
 * the first of those stacks instead, unless the URL names one of them.
 */
function useBlankForm(): FormState {
  const requestedStack = new URLSearchParams(useSearch()).get("stack") ?? "";
  const allowedStacks = useClusterSelector(({ caller }) => caller?.stacks);
  const networks = useClusterSelector(({ tables }) => tables.network);
  const stack =
    allowedStacks === undefined || allowedStacks.includes(requestedStack) ? requestedStack : (allowedStacks[0] ?? "");
  return useState(() => withStack(toForm(blankSpec), stack, [...networks.values()]))[0];
}

/** Expands and focuses the options of the route that the URL names, as in "?route=admin". */
function useRequestedRoute(element: RefObject<HTMLFormElement | null>, form: FormState): void {
  const name = new URLSearchParams(useSearch()).get("route");
  const [index] = useState(() => getRows(form, routes).findIndex(({ values }) => values["name"] === name));
  useEffect(() => {
    const summary = element.current?.querySelectorAll<HTMLElement>(".routes-row summary")[index];
    if (summary === undefined) return;
    expandSections({ target: summary });
    summary.focus();
    summary.closest(".routes-row")?.scrollIntoView();
  }, [element, index]);
}

/** The browser can focus a field only if the sections around it are expanded. */
function expandSections({ target }: { readonly target: EventTarget }): void {
  let details = target instanceof Element ? target.closest("details") : undefined;
  for (; details; details = details.parentElement?.closest("details")) details.open = true;
}

/** Opens the service's page, after showing any warnings from the server. */
function Result({ id, name, warnings }: SavedService): ReactNode {
  const [, navigate] = useLocation();
  const path = getServicePath({ id, name });
  if (warnings.length === 0) return <Redirect to={path} />;
  const leave = (): void => navigate(path, { replace: true });
  return (
    <Dialog title={`Saved ${name} with warnings`} onClose={leave}>
      <div className="service-review">
        {warnings.map((warning) => (
          <Notice key={warning} isWarning title="Warning:">
            {warning}
          </Notice>
        ))}
      </div>
      <menu>
        <button type="button" className="primary" onClick={leave}>
          Open the service
        </button>
      </menu>
    </Dialog>
  );
}
