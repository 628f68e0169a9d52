import { type ReactNode, useEffect, useState } from "react";
import { getErrorMessage } from "../../../../base/error.ts";
import { CheckboxField, Form, TextAreaField, TextField } from "../components/ui/form.tsx";
import { getStackNames } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { deployment } from "./deployment.ts";
import { type Draft, readDraft } from "./draft.ts";
import { Editor, type Finding } from "./editor.tsx";

const validationDelayMs = 600;
const maxVisibleFindings = 10;

/** The compose file editor, with inputs for the files and flags that the CLI would use. */
export function DraftForm({ draft, hasError }: { readonly draft: Draft; readonly hasError: boolean }): ReactNode {
  const [findings, setFindings] = useState<readonly Finding[]>([]);
  useEffect(() => {
    const timer = setTimeout(() => setFindings(validateDraft(draft)), validationDelayMs);
    return () => clearTimeout(timer);
  }, [draft]);
  useDroppedFiles();
  return (
    <Form className="draft">
      <div>
        <TextField
          label="Stack"
          list="stacks"
          placeholder="Stack name (default: name in the file)"
          value={draft.stack}
          set={(stack) => deployment.edit({ stack: stack.trim() })}
        />
        <StackNameList />
        <Editor text={draft.text} findings={findings} onChange={(text) => deployment.edit({ text })} />
        <div aria-live="polite" hidden={hasError}>
          {findings.slice(0, maxVisibleFindings).map(({ severity, message }) => (
            <p key={message} className={`error ${severity}`}>
              {message}
            </p>
          ))}
        </div>
      </div>
      <div className="card fields">
        <TextAreaField
          label="Environment variables"
          rows={4}
          placeholder="TAG=1.4"
          value={draft.variables}
          set={(variables) => deployment.edit({ variables })}
        />
        <DraftFiles files={draft.files} />
        <TextField
          label="Message"
          placeholder="Shown in the history"
          value={draft.message}
          set={(message) => deployment.edit({ message })}
        />
        <CheckboxField
          label="Roll the stack back if the deploy fails"
          value={draft.isAtomic}
          set={(isAtomic) => deployment.edit({ isAtomic })}
        />
        <CheckboxField
          label="Remove services that are not in the file, and unused networks, secrets and configs"
          value={draft.shouldPrune}
          set={(prunes) => deployment.edit({ shouldPrune: prunes })}
        />
        <CheckboxField
          label="Pull newer images for unchanged tags"
          value={draft.shouldPull}
          set={(pulls) => deployment.edit({ shouldPull: pulls })}
        />
        <details>
          <summary>Registry credentials</summary>
          <div className="fields">
            <TextField
              label="Registry"
              placeholder="docker.io"
              value={draft.registry}
              set={(registry) => deployment.edit({ registry: registry.replace(/^https?:\/\//, "").trim() })}
            />
            <TextField label="Username" value={draft.username} set={(username) => deployment.edit({ username })} />
            {/* Prevents browsers from autofilling the access token saved for this origin. */}
            <TextField
              label="Password"
              type="password"
              autoComplete="new-password"
              value={draft.password}
              set={(password) => deployment.edit({ password })}
            />
          </div>
        </details>
      </div>
    </Form>
  );
}

function validateDraft(draft: Draft): readonly Finding[] {
  try {
    return draft.text.trim() === ""
      ? []
      : readDraft(draft).warnings.map((message) => ({ severity: "warning", message }));
  } catch (error) {
    return getErrorMessage(error)
      .split("\n")
      .map((message) => ({
        severity: message.startsWith("warning: ") ? "warning" : "error",
        message: message.replace(/^warning: /, ""),
      }));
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

function DraftFiles({ files }: Pick<Draft, "files">): ReactNode {
  const remove = (name: string): void =>
    deployment.edit({ files: new Map([...files].filter(([other]) => other !== name)) });
  return (
    <div className="added">
      <label className="button">
        Add files
        <input
          type="file"
          multiple
          className="hidden"
          onChange={({ target }) => {
            deployment.add([...(target.files ?? [])]);
            target.value = "";
          }}
        />
      </label>
      {files.size === 0 && (
        <p className="soft">Add the compose file, its .env file, and any secret, config or mounted files.</p>
      )}
      {[...files.keys()].map((name) => (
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
function useDroppedFiles(): void {
  useEffect(() => {
    const controller = new AbortController();
    const handleDrag = (event: DragEvent): void => {
      if (event.dataTransfer?.types.includes("Files") !== true) return;
      event.preventDefault();
      if (event.type === "drop") deployment.add([...event.dataTransfer.files]);
    };
    for (const type of ["dragover", "drop"] as const) addEventListener(type, handleDrag, { signal: controller.signal });
    return () => controller.abort();
  }, []);
}
