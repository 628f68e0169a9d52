import { type ReactNode, useEffect, useRef } from "react";
import { Link } from "wouter";
import { type DeployState, deployment, useDeployment } from "../compose/deployment.ts";
import { commandOf, emptyDraft } from "../compose/draft.ts";
import { DraftForm } from "../compose/draft-form.tsx";
import { Plan } from "../compose/plan.tsx";
import { serviceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { stackPath, useRole } from "../data/places.ts";
import { CommandLine } from "../parts/common.tsx";
import { ServiceTable } from "../parts/service-table.tsx";
import { isUpdating, UpdateSteps } from "../parts/update-steps.tsx";
import "../compose/deploy.css";

/** A compose file, then its plan, then the deploy. The file is read in this browser: managers get the usual requests. */
export function DeployPage(): ReactNode {
  const state = useDeployment();
  const { step, stack, draft, error } = state;
  const heading = useRef<HTMLHeadingElement>(null);
  const title = {
    edit: "Deploy a stack",
    plan: `Plan for ${stack}`,
    running: `Deploying ${stack}`,
    done: `${stack} is deployed`,
    failed: `The deploy of ${stack} did not finish`,
  }[step];
  // biome-ignore lint/correctness/useExhaustiveDependencies: Each step takes away the button that had the focus.
  useEffect(() => {
    heading.current?.focus();
    scrollTo(0, 0);
  }, [step]);
  // Who has seen a deploy end well begins with the file the next time.
  useEffect(() => () => void (deployment.snapshot().step === "done" && deployment.edit()), []);
  if (!useRole("deploy")) return <p className="empty">This needs the role deploy.</p>;
  return (
    <>
      <title>{`${title} · Skein`}</title>
      <h1 ref={heading} tabIndex={-1}>
        {title}
      </h1>
      {step === "edit" && <DraftForm draft={draft} hasError={error !== ""} />}
      {step === "plan" && <Plan changes={state.changes} />}
      {step === "plan" &&
        state.warnings.map((warning) => (
          <p key={warning} className="error warning">
            {warning}
          </p>
        ))}
      {step !== "edit" && step !== "plan" && <Progress state={state} />}
      <div className="next">
        {error !== "" && (
          <p className="said error" role="alert">
            {error}
          </p>
        )}
        <CommandLine text={commandOf(draft, step === "edit")} />
        <div className="actions">
          <Buttons state={state} />
        </div>
      </div>
    </>
  );
}

function Buttons({ state: { step, stack, draft, isBusy } }: { readonly state: DeployState }): ReactNode {
  if (step === "running")
    return (
      <button type="button" onClick={() => deployment.stop()}>
        Stop here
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
          {isBusy ? "Planning…" : "Show the plan"}
        </button>
      </>
    );
  }
  return (
    <>
      <button type="button" onClick={() => deployment.edit()}>
        Back to the file
      </button>
      {step === "plan" ? (
        <button type="button" className="primary" aria-busy={isBusy} onClick={() => deployment.deploy()}>
          Deploy
        </button>
      ) : (
        <Link href={stackPath(stack)} className="button primary">
          Open the stack
        </Link>
      )}
    </>
  );
}

function Progress({ state: { stack, output } }: { readonly state: DeployState }): ReactNode {
  const rows = serviceRows(useCluster()).filter(({ service }) => service.stack === stack);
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
