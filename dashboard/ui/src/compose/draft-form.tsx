import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import { getErrorMessage } from "../../../../base/error.ts";
import { CheckboxField, Form, TextAreaField, TextField } from "../components/ui/form.tsx";
import { getStackNames } from "../data/derive.ts";
import { useCluster, useClusterSelector } from "../data/live.ts";
import { createBrowserContext } from "./context.ts";
import type { Draft } from "./draft.ts";
import { Editor } from "./editor.tsx";
import { type Finding, Findings, toFinding } from "./findings.tsx";
import { readDraft } from "./read-draft.ts";

const validationDelayMs = 600;
const maxVisibleFindings = 10;

interface DraftFormProps {
  readonly draft: Draft;
  readonly hasError: boolean;
  readonly onChange: (draft: Draft) => void;
  readonly onAdd: (files: readonly File[]) => void;
}

/** The compose file editor, with inputs for the files and flags that the CLI would use. */
export function DraftForm({ draft, hasError, onChange, onAdd }: DraftFormProps): ReactNode {
  const findings = useFindings(draft);
  const mayTakeOver = useClusterSelector(({ caller }) => caller?.role === "admin" || caller?.privileged === true);
  const edit = (part: Partial<Draft>): void => onChange({ ...draft, ...part });
  useDroppedFiles(onAdd);
  return (
    <Form className="draft">
      <div>
        <TextField
          label="Stack"
          list="stacks"
          placeholder="Stack name (default: name in the file)"
          value={draft.stack}
          set={(stack) => edit({ stack: stack.trim() })}
        />
        <StackNameList />
        <Editor text={draft.text} findings={findings} onChange={(text) => edit({ text })} />
        <div className="findings" aria-live="polite" hidden={hasError}>
          <Findings findings={findings.slice(0, maxVisibleFindings)} />
        </div>
      </div>
      <div className="card fields">
        <TextAreaField
          label="Environment variables"
          hint={
            <>
              Fills in <code>$&#123;NAME&#125;</code> in the file, and overrides an added .env file.
            </>
          }
          rows={4}
          placeholder="TAG=1.4"
          value={draft.variables}
          set={(variables) => edit({ variables })}
        />
        <DraftFiles {...{ draft, onChange, onAdd }} />
        <TextField
          label="Message"
          placeholder="Shown in the history"
          value={draft.message}
          set={(message) => edit({ message })}
        />
        <CheckboxField
          label="Roll the stack back if the deploy fails"
          value={draft.isAtomic}
          set={(isAtomic) => edit({ isAtomic })}
        />
        <CheckboxField
          label="Remove services that are not in the file, and unused networks, secrets and configs"
          value={draft.shouldPrune}
          set={(prunes) => edit({ shouldPrune: prunes })}
        />
        <CheckboxField
          label="Pull newer images for unchanged tags"
          value={draft.shouldPull}
          set={(pulls) => edit({ shouldPull: pulls })}
        />
        {mayTakeOver && draft.origin?.exported === undefined && (
          <TextField
            label="Compose project"
            placeholder="The project that runs this file"
            hint="A new stack takes over this Docker Compose project, after a confirmation. Enter NAME, NAME@NODE or none."
            value={draft.composeProject}
            set={(name) => edit({ composeProject: name.trim() })}
          />
        )}
        <details>
          <summary>Registry credentials</summary>
          <div className="fields">
            <TextField
              label="Registry"
              placeholder="docker.io"
              value={draft.registry}
              set={(registry) => edit({ registry: registry.replace(/^https?:\/\//, "").trim() })}
            />
            <TextField label="Username" value={draft.username} set={(username) => edit({ username })} />
            {/* Prevents browsers from autofilling the access token saved for this origin. */}
            <TextField
              label="Password"
              type="password"
              autoComplete="new-password"
              value={draft.password}
              set={(password) => edit({ password })}
            />
          </div>
        </details>
      </div>
    </Form>
  );
}

function useFindings(draft: Draft): readonly Finding[] {
  const [findings, setFindings] = useState<readonly Finding[]>([]);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const timer = setTimeout(
      () => void validateDraft(draft, signal).then((found) => signal.aborted || setFindings(found)),
      validationDelayMs,
    );
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [draft]);
  return findings;
}

async function validateDraft(draft: Draft, signal: AbortSignal): Promise<readonly Finding[]> {
  if (draft.text.trim() === "") return [];
  try {
    return (await readDraft(createBrowserContext(undefined, signal).api, draft, "check")).findings;
  } catch (error) {
    return getErrorMessage(error)
      .split("\n")
      .map((line) => toFinding(line, "error"));
  }
}

function StackNameList(): ReactNode {
  const cluster = useCluster();
  return (
    <datalist id="stacks">
      {(cluster.caller?.stacks ?? getStackNames(cluster)).map((name) => (
        <option key={name} value={name} />
      ))}
    </datalist>
  );
}

function DraftFiles({ draft, onChange, onAdd }: Omit<DraftFormProps, "hasError">): ReactNode {
  const { files } = draft;
  const remove = (name: string): void => onChange({ ...draft, files: files.filter(([other]) => other !== name) });
  return (
    <div className="added">
      <label className="button">
        Add files
        <input
          type="file"
          multiple
          className="hidden"
          onChange={({ target }) => {
            onAdd([...(target.files ?? [])]);
            target.value = "";
          }}
        />
      </label>
      {files.length === 0 && (
        <p className="soft">Add the compose file, its .env file, and any secret, config or mounted files.</p>
      )}
      {files.map(([name]) => (
        <p key={name}>
          <code>{name}</code>
          <button type="button" className="quiet" aria-label={`Remove ${name}`} onClick={() => remove(name)}>
            Remove
          </button>
        </p>
      ))}
    </div>
  );
}

/** Accepts drops anywhere on the page, because the browser would otherwise navigate to the dropped file. */
function useDroppedFiles(onAdd: DraftFormProps["onAdd"]): void {
  const add = useEffectEvent(onAdd);
  useEffect(() => {
    const controller = new AbortController();
    const handleDrag = (event: DragEvent): void => {
      if (event.dataTransfer?.types.includes("Files") !== true) return;
      event.preventDefault();
      if (event.type === "drop") add([...event.dataTransfer.files]);
    };
    for (const type of ["dragover", "drop"] as const) addEventListener(type, handleDrag, { signal: controller.signal });
    return () => controller.abort();
  }, []);
}
