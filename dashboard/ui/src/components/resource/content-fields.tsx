import { type ReactNode, useEffect, useId, useRef, useState } from "react";
import { formatBytes } from "../format.ts";
import { CheckboxField, TextAreaField } from "../ui/form.tsx";
import { Choice } from "./choice.tsx";
import { type ContentInput, getContentError, getMaxBytes } from "./content.ts";
import { HiddenText } from "./hidden-text.tsx";
import type { FileKind } from "./usage.ts";

interface ContentFieldsProps {
  readonly kind: FileKind;
  readonly content: ContentInput;
  readonly set: (update: (before: ContentInput) => ContentInput) => void;
}

/** The content of a secret or config: typed, uploaded or generated. */
export function ContentFields({ kind, content, set }: ContentFieldsProps): ReactNode {
  const [isShown, setShown] = useState(kind === "config");
  const update = (part: Partial<ContentInput>): void => set((before) => ({ ...before, ...part }));
  const error = getContentError(kind, content);
  return (
    <>
      <Choice
        label="Source"
        options={{ text: "Text", file: "Upload", random: "Random value" }}
        value={content.source}
        set={(source) => update({ source, file: undefined })}
      />
      {content.source === "text" && (
        <TextAreaField
          label="Content"
          className={isShown ? "content-input" : "content-input masked"}
          rows={kind === "secret" ? 3 : 10}
          hint={
            content.text.endsWith("\n") && kind === "secret" ? "The final line break is part of the secret." : undefined
          }
          value={content.text}
          set={(text) => update({ text })}
          error={error}
        />
      )}
      {content.source === "text" && kind === "secret" && (
        <CheckboxField label="Show content" value={isShown} set={setShown} />
      )}
      {content.source === "file" && (
        <FileField kind={kind} file={content.file} error={error} set={(file) => update({ file })} />
      )}
      {content.source === "random" && (
        <div className="field">
          <HiddenText noun="value" secret={content.random} />
          <small>
            64 hexadecimal digits, generated in this browser.
            {kind === "secret" && " If you need the value elsewhere, copy it now: it cannot be displayed later."}
          </small>
        </div>
      )}
    </>
  );
}

interface FileFieldProps {
  readonly kind: FileKind;
  readonly file: ContentInput["file"];
  readonly error: string;
  readonly set: (file: ContentInput["file"]) => void;
}

function FileField({ kind, file, error, set }: FileFieldProps): ReactNode {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [isTouched, setTouched] = useState(false);
  useEffect(() => input.current?.setCustomValidity(error), [error]);
  const read = async (selected: File | undefined): Promise<void> => {
    set(undefined);
    if (selected === undefined) return;
    const { name, size } = selected;
    const buffer = size > getMaxBytes(kind) ? undefined : await selected.arrayBuffer().catch(() => undefined);
    // Discard the result if the user has selected another file in the meantime.
    if (input.current?.files?.[0] !== selected) return;
    set({ name, size, ...(buffer !== undefined && { bytes: new Uint8Array(buffer) }) });
  };
  const showsError = error !== "" && (isTouched || file !== undefined);
  return (
    <div className="field">
      <label htmlFor={id}>File</label>
      <input
        ref={input}
        id={id}
        type="file"
        className="file-input"
        aria-invalid={showsError}
        aria-describedby={`${id}note`}
        onInvalid={() => setTouched(true)}
        onChange={({ target }) => void read(target.files?.[0])}
      />
      <small id={`${id}note`} className={showsError ? "field-error" : undefined}>
        {showsError
          ? error
          : `${file === undefined ? "A text or binary file" : formatBytes(file.size)}, stored unchanged.`}
      </small>
    </div>
  );
}
