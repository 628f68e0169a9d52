import { Lock } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { Link, useSearch } from "wouter";
import { CommandLine, LoadingOrError } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { Callout } from "../components/resource/callout.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { ConcurrentChangesNotice, mergeDraft, useConcurrentChanges } from "../compose/concurrent-changes.tsx";
import { type Confirmation, ConfirmDialog } from "../compose/confirm-dialog.tsx";
import { createDraft } from "../compose/deploy-draft.ts";
import { type Draft, type DraftSubject, formatDeployCommand, getEditorPath } from "../compose/draft.ts";
import { DraftForm } from "../compose/draft-form.tsx";
import { addDroppedFiles } from "../compose/dropped-files.ts";
import { Findings } from "../compose/findings.tsx";
import { Plan } from "../compose/plan.tsx";
import { type Deploy, useDeploy } from "../compose/use-deploy.ts";
import { getDrafts, useSavedDraft } from "../data/drafts.ts";
import { describeError } from "../data/error-text.ts";
import { getStackPath, useRole } from "../data/navigation.ts";
import "../compose/deploy.css";

/** The editor and the plan of a deploy. The browser parses the compose file, and the managers apply it. */
export function DeployPage(): ReactNode {
  const query = new URLSearchParams(useSearch());
  const subject = { stack: query.get("stack") ?? "", revision: Number(query.get("revision")) || undefined };
  const saved = useSavedDraft<Draft>(getEditorPath(subject));
  if (!useRole("deploy")) return <AccessDenied />;
  return saved === undefined ? <LoadingOrError /> : <DraftLoader key={saved.id} {...subject} saved={saved.draft} />;
}

function DraftLoader({ stack, revision, saved }: DraftSubject & { readonly saved: Draft | undefined }): ReactNode {
  const [initial, setInitial] = useState(saved);
  const [error, setError] = useState("");
  useEffect(() => {
    if (initial !== undefined) return;
    const controller = new AbortController();
    createDraft({ stack, revision }, controller.signal).then(
      setInitial,
      (reason: unknown) => controller.signal.aborted || setError(describeError(reason)),
    );
    return () => controller.abort();
  }, [initial, stack, revision]);
  if (initial === undefined) return <LoadingOrError error={error} />;
  const discard = (): void => {
    getDrafts().remove(getEditorPath({ stack, revision }));
    setInitial(undefined);
  };
  return (
    <DeploySteps subject={{ stack, revision }} initial={initial} isRestored={initial === saved} onDiscard={discard} />
  );
}

interface StepsProps {
  readonly subject: DraftSubject;
  readonly initial: Draft;
  readonly isRestored: boolean;
  readonly onDiscard: () => void;
}

function DeploySteps({ subject, initial, isRestored, onDiscard }: StepsProps): ReactNode {
  const deploy = useDeploy(subject, initial);
  const { draft, plan, response, error, setDraft, attempt } = deploy;
  const [confirmation, setConfirmation] = useState<Confirmation>();
  const stack = plan?.stack ?? draft.stack;
  const concurrentChanges = useConcurrentChanges(stack, draft);
  const add = (files: readonly File[]): void =>
    attempt(async () => {
      const { draft: changed, replacement } = await addDroppedFiles(draft, files);
      if (replacement === undefined) return setDraft(changed);
      setConfirmation({
        title: `Replace the compose file with ${replacement}?`,
        description: "The text in the editor is lost, because the dashboard does not merge compose files.",
        label: "Replace",
        onConfirm: () => setDraft(changed),
      });
    });
  const discard = (): void =>
    setConfirmation({
      title: "Discard your draft?",
      description: "Your edits, variables and added files are lost. The stack does not change.",
      label: "Discard draft",
      onConfirm: onDiscard,
    });
  const canMerge = draft.origin?.exported !== undefined && stack === subject.stack;
  const merge = (): void => attempt(async (signal) => setDraft(await mergeDraft(stack, draft, signal)));
  return (
    <>
      <Heading title={getTitle(subject, deploy)} />
      <div className="findings">
        {isRestored && plan === undefined && <Callout level="info">Your earlier input was restored.</Callout>}
        {concurrentChanges !== "" && response === undefined && (
          <ConcurrentChangesNotice stack={stack} text={concurrentChanges} onMerge={canMerge ? merge : undefined} />
        )}
        {plan !== undefined && <Findings findings={plan.findings} />}
      </div>
      {plan === undefined && <DraftForm draft={draft} hasError={error !== ""} onChange={setDraft} onAdd={add} />}
      {plan !== undefined &&
        (response === undefined ? (
          <Plan changes={plan.changes} hasSummary={concurrentChanges === ""} />
        ) : (
          <Problems about={{ stack }} />
        ))}
      <div className="next">
        {error !== "" && (
          <p className="said error" role="alert">
            {error}
          </p>
        )}
        <CommandLine text={formatDeployCommand(draft, plan === undefined)} />
        <div className="actions">
          {plan === undefined && (isRestored || draft !== initial) && (
            <button type="button" onClick={discard}>
              Discard draft
            </button>
          )}
          <NextButtons deploy={deploy} isOutdated={concurrentChanges !== ""} />
        </div>
      </div>
      {confirmation && <ConfirmDialog {...confirmation} onClose={() => setConfirmation(undefined)} />}
    </>
  );
}

function getTitle({ stack, revision }: DraftSubject, { plan, response }: Deploy): string {
  if (plan === undefined)
    return stack === "" ? "Deploy a stack" : `Edit ${revision === undefined ? "" : `revision ${revision} of `}${stack}`;
  if (response === undefined) return `Plan for ${plan.stack}`;
  return `${plan.stack} is ${response.Unchanged ? "unchanged" : "deployed"}`;
}

function Heading({ title }: { readonly title: string }): ReactNode {
  const heading = useRef<HTMLHeadingElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: Each step removes the button that had focus.
  useEffect(() => {
    heading.current?.focus();
    scrollTo(0, 0);
  }, [title]);
  return (
    <div className="page-header title">
      <title>{`${title} · Skein`}</title>
      <h1 ref={heading} tabIndex={-1}>
        {title}
      </h1>
    </div>
  );
}

function NextButtons({ deploy, isOutdated }: { readonly deploy: Deploy; readonly isOutdated: boolean }): ReactNode {
  const { draft, plan, response, isBusy } = deploy;
  if (plan === undefined)
    return (
      <button
        type="button"
        className="primary"
        disabled={draft.text === ""}
        aria-busy={isBusy}
        onClick={deploy.preview}
      >
        {isBusy ? "Planning…" : "Preview changes"}
      </button>
    );
  const isDanger = isOutdated || plan.findings.some(({ level }) => level === "loss");
  return (
    <>
      <button type="button" onClick={deploy.closePlan}>
        Back to editor
      </button>
      {response === undefined ? (
        <button
          type="button"
          className={isDanger ? "primary danger" : "primary"}
          aria-busy={isBusy}
          onClick={deploy.submit}
        >
          {isOutdated ? "Deploy anyway" : "Deploy"}
        </button>
      ) : (
        <Link href={getStackPath(plan.stack)} className="button primary">
          View stack
        </Link>
      )}
    </>
  );
}

function AccessDenied(): ReactNode {
  const backLink = (
    <Link className="button" href="/stacks">
      View the stacks
    </Link>
  );
  return (
    <>
      <PageHeader title="Deploy a stack" parents={[["Stacks", "/stacks"]]} />
      <EmptyState icon={Lock} title="You have read-only access" action={backLink}>
        Deploying a stack requires the deploy role. An admin can grant it.
      </EmptyState>
    </>
  );
}
