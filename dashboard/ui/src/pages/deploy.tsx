import { Lock } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import { Link } from "wouter";
import type { StackRevisionSummary } from "../../../../model/stack/api.ts";
import { CommandLine } from "../components/common.tsx";
import { Callout } from "../components/resource/callout.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { isUpdating, UpdateSteps } from "../components/service/update-steps.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { type DeployState, deployment, useDeployment } from "../compose/deployment.ts";
import { emptyDraft, formatDeployCommand } from "../compose/draft.ts";
import { DraftForm } from "../compose/draft-form.tsx";
import { Plan } from "../compose/plan.tsx";
import { RollbackDialog } from "../compose/rollback-dialog.tsx";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { getStackPath, useRole } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";
import "../compose/deploy.css";

/** The deploy flow: edit, plan, deploy. The browser parses the compose file, and the managers apply it. */
export function DeployPage(): ReactNode {
  const state = useDeployment();
  const { step, stack, draft, error } = state;
  const heading = useRef<HTMLHeadingElement>(null);
  const title = {
    edit: "Deploy a stack",
    plan: `Plan for ${stack}`,
    running: `Deploying ${stack}`,
    watching: `Deploying ${stack}`,
    detached: `Deploy of ${stack} continues in the background`,
    done: `${stack} is deployed`,
    failed: `Deploy of ${stack} did not finish`,
  }[step];
  // biome-ignore lint/correctness/useExhaustiveDependencies: Each step removes the button that had focus.
  useEffect(() => {
    heading.current?.focus();
    scrollTo(0, 0);
  }, [step]);
  // Unless the deploy has failed or is being watched, return to the editor on the next visit.
  useEffect(() => () => void (["done", "detached"].includes(deployment.snapshot().step) && deployment.edit()), []);
  if (!useRole("deploy")) return <AccessDenied />;
  return (
    <>
      <title>{`${title} · Skein`}</title>
      <div className="page-header title">
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
      </div>
      {step === "edit" && <DraftForm draft={draft} hasError={error !== ""} />}
      {step === "plan" && state.warnings.map((text) => <Finding key={text} text={text} />)}
      {step === "plan" && <Plan changes={state.changes} />}
      {step === "failed" && <StackRestore stack={stack} />}
      {step === "watching" && <p className="soft">The deploy continues if you close this tab.</p>}
      {step !== "edit" && step !== "plan" && <Progress state={state} />}
      <div className="next">
        {error !== "" && (
          <p className="said error" role="alert">
            {error}
          </p>
        )}
        <CommandLine text={formatDeployCommand(draft, step === "edit")} />
        <div className="actions">
          <DeployButtons state={state} />
        </div>
      </div>
    </>
  );
}

/** Shows a line that the CLI would print. A loss needs a confirmation, whereas a note needs no attention. */
function Finding({ text }: { readonly text: string }): ReactNode {
  if (text.startsWith("loss: ")) return <Callout level="blocked">{text}</Callout>;
  return text.startsWith("note: ") ? <Callout level="info">{text}</Callout> : <p className="error warning">{text}</p>;
}

/** Offers the rollback of the whole stack, unless the managers have already started it. */
function StackRestore({ stack }: { readonly stack: string }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const path = `/skein/v1/stacks/${encodeURIComponent(stack)}/revisions`;
  const { data = [] } = useFetch<readonly StackRevisionSummary[]>(path, isOpen);
  const target = data.find(({ IsRollbackTarget }) => IsRollbackTarget);
  if (data.at(-1)?.State !== "failed" || target === undefined) return undefined;
  return (
    <div className="tools">
      <button type="button" onClick={() => setOpen(true)}>
        Roll the stack back to revision {target.Number}
      </button>
      {isOpen && <RollbackDialog stack={stack} to={target.Number} onClose={() => setOpen(false)} />}
    </div>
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

function DeployButtons({ state: { step, stack, draft, isBusy } }: { readonly state: DeployState }): ReactNode {
  if (step === "running")
    return (
      <button type="button" className="danger" onClick={() => deployment.stop()}>
        Stop deploy
      </button>
    );
  if (step === "watching")
    return (
      <button type="button" onClick={() => deployment.stop()}>
        Stop watching
      </button>
    );
  if (step === "edit") {
    return (
      <>
        {draft.text !== "" && (
          <button type="button" onClick={() => deployment.edit(emptyDraft)}>
            Clear
          </button>
        )}
        <button
          key="plan"
          type="button"
          className="primary"
          disabled={draft.text === ""}
          aria-busy={isBusy}
          onClick={() => deployment.plan()}
        >
          {isBusy ? "Planning…" : "Preview changes"}
        </button>
      </>
    );
  }
  return (
    <>
      <button type="button" onClick={() => deployment.edit()}>
        Back to editor
      </button>
      {(step === "failed" || step === "detached") && (
        <Link href={`${getStackPath(stack)}/history`} className="button">
          View history
        </Link>
      )}
      {step === "plan" ? (
        <button type="button" className="primary" aria-busy={isBusy} onClick={() => deployment.deploy()}>
          Deploy
        </button>
      ) : (
        <Link href={getStackPath(stack)} className="button primary">
          View stack
        </Link>
      )}
    </>
  );
}

function Progress({ state: { stack, output } }: { readonly state: DeployState }): ReactNode {
  const rows = getServiceRows(useCluster()).filter(({ service }) => service.stack === stack);
  return (
    <>
      {rows.length > 0 && <ServiceTable rows={rows} isOneStack />}
      {rows
        .filter(({ service }) => isUpdating(service))
        .map((row) => (
          <UpdateSteps key={row.service.id} row={row} />
        ))}
      <pre className="spec" role="log" aria-label="Progress" hidden={output === ""}>
        {output}
      </pre>
    </>
  );
}
