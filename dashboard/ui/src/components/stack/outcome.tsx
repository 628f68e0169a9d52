import { Undo2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { formatExceptions } from "../../../../../model/shared/kept-services.ts";
import type { StackRecovery, StackRevisionDetails, StackRevisionSummary } from "../../../../../model/stack/api.ts";
import { RollbackDialog } from "../../compose/lazy.ts";
import { toSentence } from "../../data/error-text.ts";
import { getServicePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { LazyBoundary } from "../boundary.tsx";
import { pluralize } from "../format.ts";
import { LogTail } from "../problem/log-tail.tsx";
import { describeAction, getRevisionPath, revisionTones } from "./revision-text.tsx";
import "./outcome.css";

interface OutcomeProps {
  readonly stack: string;
  readonly revision: StackRevisionDetails;
  /** The newest revision of the stack. */
  readonly latest: StackRevisionSummary | undefined;
  /** Whether the card is on another page than that of its revision. */
  readonly isLinked?: boolean;
}

/** Shows the managers' verdict on a revision, and the rollback that they advise. */
export function RevisionOutcome({ stack, revision, latest, isLinked = false }: OutcomeProps): ReactNode {
  const { Number: number, State, Error: error, Failure, WaitingFor, Recovery, KeptDetails = [], Warnings } = revision;
  const successor = latest !== undefined && latest.Number > number ? latest : undefined;
  const crashed = successor === undefined ? revision.Services.filter(({ FailedTasks }) => FailedTasks) : [];
  const successTone = successor !== undefined ? "off" : crashed.length > 0 ? "busy" : "good";
  const tone = State === "succeeded" ? successTone : revisionTones[State];
  return (
    <section className={`card outcome is-${tone}`} aria-label={`Result of revision ${number}`}>
      <div className="card-header">
        <h2 aria-live="polite">{getVerdict(stack, revision, successor !== undefined)}</h2>
        <div className="actions">
          {isLinked && (
            <Link className="button" href={getRevisionPath(stack, number)}>
              View revision {number}
            </Link>
          )}
          {Recovery !== undefined && <RecoveryButton stack={stack} recovery={Recovery} />}
        </div>
      </div>
      {error !== undefined && <p>{toSentence(error)}</p>}
      {State !== "failed" &&
        crashed.map(({ Name, ID = "", FailedTasks = 0 }) => (
          <p key={Name}>
            <b>
              {Name} has {pluralize(FailedTasks, "failed task")} since this {revision.Kind}.
            </b>{" "}
            <Link href={`${getServicePath({ id: ID, name: Name })}/tasks`}>View the tasks</Link>
          </p>
        ))}
      {WaitingFor !== undefined && <p>Waiting for {WaitingFor}.</p>}
      {State === "deploying" && <p className="soft">The {revision.Kind} continues if you close this tab.</p>}
      {[...KeptDetails, ...Warnings].map((text) => (
        <p key={text}>{toSentence(text)}</p>
      ))}
      {successor === undefined && State !== "succeeded" && <ServiceStates revision={revision} />}
      {successor !== undefined && successor.Number !== revision.RolledBackBy && (
        <p>
          The latest revision is{" "}
          <Link href={getRevisionPath(stack, successor.Number)}>revision {successor.Number}</Link> (
          {describeAction(successor)}, {successor.State}).
        </p>
      )}
      {Failure?.TaskID !== undefined && !isLinked && <LogTail task={Failure.TaskID} />}
    </section>
  );
}

function getVerdict(stack: string, revision: StackRevisionDetails, isReplaced: boolean): string {
  const { Kind, State, Number: number, RollbackTo, Kept, SupersededBy } = revision;
  const target = `revision ${RollbackTo}${formatExceptions(Kept)}`;
  const isRollback = Kind === "rollback";
  const subject = isRollback ? `Rollback of ${stack} to revision ${RollbackTo}` : `Deploy of ${stack}`;
  const success = isRollback ? `${stack} was rolled back to ${target}` : `${stack} is deployed`;
  return {
    deploying: isRollback ? `Rolling ${stack} back to ${target}` : `Deploying ${stack}`,
    paused: `${stack} is awaiting promotion`,
    succeeded: isReplaced ? `Revision ${number} succeeded, and has since been replaced` : success,
    failed: `${subject} failed`,
    superseded: `${subject} was superseded by revision ${SupersededBy}`,
    cancelled: `${subject} was cancelled`,
  }[State];
}

function RecoveryButton({ stack, recovery }: { readonly stack: string; readonly recovery: StackRecovery }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const { To, Keep, IsRepeat } = recovery;
  if (!usePermission("deploy", stack)) return undefined;
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        <Undo2 /> {IsRepeat === true ? "Repeat the rollback" : "Roll the stack back"} to revision {To}
      </button>
      {isOpen && (
        <LazyBoundary>
          <RollbackDialog stack={stack} to={To} keep={Keep} onClose={() => setOpen(false)} />
        </LazyBoundary>
      )}
    </>
  );
}

/** Shows how far an unfinished or failed revision has come, and which revisions each service runs. */
export function ServiceStates({ revision }: { readonly revision: StackRevisionDetails }): ReactNode {
  const describeSpec = (number: number): string => (number === 0 ? "a modified spec" : `revision ${number}`);
  return (
    <ul className="revision-text" aria-label="Services">
      {revision.Services.filter(({ Effect, State }) => Effect !== "keep" || State !== "converged").map(
        ({ Name, State, Runs }) => (
          <li key={Name}>
            <b>{Name}</b> {State === "held" ? "awaiting promotion" : State}
            {Runs.length > 0 && <span className="soft"> · runs {Runs.map(describeSpec).join(" and ")}</span>}
          </li>
        ),
      )}
    </ul>
  );
}
