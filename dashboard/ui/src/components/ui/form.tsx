import { Control, Field, Label, Message, Root, ValidityState } from "@radix-ui/react-form";
import { Plus, Trash2 } from "lucide-react";
import { type ComponentProps, type ReactElement, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { RejectionProvider, useFieldRejection } from "./rejection.tsx";

/* Form fields with labels, hints and inline errors. Every field must be inside a `Form`, which `Action` provides. */

interface FormProps extends Omit<ComponentProps<"form">, "onSubmit"> {
  /** Called only if every field is valid. */
  readonly onSubmit?: () => void;
  /** The error of the last submission. The first field that `rejects` it shows it, or else `FormError` does. */
  readonly error?: string;
}

export function Form({ onSubmit, error = "", className = "fields", children, ...form }: FormProps): ReactNode {
  return (
    <Root
      {...form}
      noValidate
      className={className}
      onSubmit={(event) => {
        event.preventDefault();
        // React events bubble through portals, so a dialog's form would otherwise also submit the page's form.
        event.stopPropagation();
        if (reportErrors(event.currentTarget)) onSubmit?.();
      }}
    >
      <RejectionProvider message={error}>{children}</RejectionProvider>
    </Root>
  );
}

/**
 * Shows the errors of all fields, and returns whether the form is valid. The browser's built-in validation can miss
 * errors, because Radix clears a field's custom validity on `change` and `invalid` events.
 */
function reportErrors(form: HTMLFormElement): boolean {
  for (const control of form.querySelectorAll<HTMLInputElement>("[data-error]"))
    control.setCustomValidity(control.dataset["error"] ?? "");
  return form.reportValidity();
}

interface FrameProps {
  readonly label: string;
  readonly hint?: ReactNode;
  /** Blocks submission. The message appears once the user has left the field or has tried to submit the form. */
  readonly error?: string | undefined;
  /** Matches the managers' errors that are about this field. */
  readonly rejects?: Pick<RegExp, "test"> | undefined;
  /** Hides the label visually. Screen readers still announce it. */
  readonly isLabelHidden?: boolean | undefined;
}

interface ValueProps<Value> extends FrameProps {
  readonly value: Value;
  readonly set: (value: Value) => void;
}

type NativeProps<Tag extends "input" | "select" | "textarea"> = Omit<ComponentProps<Tag>, "value" | "onChange">;

const noAutocorrectProps = { autoComplete: "off", autoCapitalize: "off", spellCheck: false } as const;

export function TextField(props: ValueProps<string> & NativeProps<"input">): ReactNode {
  const { label, hint, error, rejects, isLabelHidden, set, ...input } = props;
  return (
    <FieldFrame {...{ label, hint, error, rejects, isLabelHidden }}>
      <input {...noAutocorrectProps} {...input} onChange={({ target }) => set(target.value)} />
    </FieldFrame>
  );
}

/** The value is a string, so that the field can be empty or partly typed. */
export function NumberField(props: ValueProps<string> & NativeProps<"input">): ReactNode {
  return <TextField type="number" {...props} />;
}

export function TextAreaField(props: ValueProps<string> & NativeProps<"textarea">): ReactNode {
  const { label, hint, error, rejects, isLabelHidden, set, ...textarea } = props;
  return (
    <FieldFrame {...{ label, hint, error, rejects, isLabelHidden }}>
      <textarea rows={5} {...noAutocorrectProps} {...textarea} onChange={({ target }) => set(target.value)} />
    </FieldFrame>
  );
}

interface SelectProps<Value extends string> extends ValueProps<Value> {
  readonly options: readonly (Value | { readonly value: Value; readonly label: string })[];
}

export function SelectField<Value extends string>(props: SelectProps<Value> & NativeProps<"select">): ReactNode {
  const { label, hint, error, rejects, isLabelHidden, set, options, ...select } = props;
  const items = options.map((option) => (typeof option === "string" ? { value: option, label: option } : option));
  return (
    <FieldFrame {...{ label, hint, error, rejects, isLabelHidden }}>
      {/* The cast is safe, because the element offers only the given options. */}
      <select {...select} onChange={({ target }) => set(target.value as Value)}>
        {items.map((item) => (
          <option key={item.value} value={item.value}>
            {item.label}
          </option>
        ))}
      </select>
    </FieldFrame>
  );
}

export function CheckboxField(props: ValueProps<boolean> & NativeProps<"input">): ReactNode {
  const { label, hint, error, rejects, isLabelHidden, set, value, ...input } = props;
  return (
    <FieldFrame {...{ label, hint, error, rejects, isLabelHidden }} className="field checkbox">
      <input type="checkbox" {...input} checked={value} onChange={({ target }) => set(target.checked)} />
    </FieldFrame>
  );
}

/** An error message that appears during a click moves the button away from the pointer, so the click is lost. */
function isButtonPressed(): boolean {
  return document.querySelector(":is(button, summary, a, label, input[type=checkbox]):active") !== null;
}

function FieldFrame(props: FrameProps & { readonly className?: string; readonly children: ReactElement }): ReactNode {
  const { label, hint, error = "", rejects, isLabelHidden, className = "field", children } = props;
  const name = useId();
  const control = useRef<HTMLInputElement>(null);
  const [isTouched, setTouched] = useState(false);
  const { rejection, dismiss } = useFieldRejection(rejects, control);
  // This runs after every render, because Radix clears the custom validity whenever the value changes.
  useEffect(() => control.current?.setCustomValidity(error));
  const renderControl = (validity: globalThis.ValidityState | undefined): ReactNode => {
    const browserError = validity?.valid === false && !validity.customError ? control.current?.validationMessage : "";
    const message = (isTouched && error) || browserError || rejection;
    return (
      <>
        <Control
          asChild
          ref={control}
          data-error={error}
          aria-invalid={message !== ""}
          aria-describedby={hint === undefined ? undefined : `${name}hint`}
          onBlur={({ target }) => target.value !== "" && !isButtonPressed() && setTouched(true)}
          onInvalid={() => setTouched(true)}
          onInput={dismiss}
        >
          {children}
        </Control>
        {message !== "" && (
          <Message className="field-error" role={message === rejection ? "alert" : undefined}>
            {message}
          </Message>
        )}
      </>
    );
  };
  return (
    <Field name={name} className={className}>
      <Label className={isLabelHidden === true ? "hidden" : undefined}>{label}</Label>
      <ValidityState>{renderControl}</ValidityState>
      {hint !== undefined && <small id={`${name}hint`}>{hint}</small>}
    </Field>
  );
}

interface RepeatableRowsProps<Row> {
  readonly label: string;
  /** The name of one row, for the button labels: "port" gives "Add port" and "Remove port 2". */
  readonly noun: string;
  readonly hint?: ReactNode;
  readonly rows: readonly Row[];
  readonly set: (rows: readonly Row[]) => void;
  readonly newRow: Row;
  /** Renders the fields of one row, which are laid out side by side. */
  readonly renderRow: (row: Row, update: (part: Partial<Row>) => void, index: number) => ReactNode;
}

/** An editable list, such as ports or environment variables. */
export function RepeatableRows<Row extends object>(props: RepeatableRowsProps<Row>): ReactNode {
  const { label, noun, hint, rows, set, newRow, renderRow } = props;
  // React keys of removed rows are never reused, so that each remaining row keeps its own validation state.
  const [removedKeys, setRemovedKeys] = useState<readonly number[]>([]);
  const keys = [...Array(rows.length + removedKeys.length).keys()].filter((key) => !removedKeys.includes(key));
  const addButton = useRef<HTMLButtonElement>(null);
  const remove = (index: number): void => {
    setRemovedKeys([...removedKeys, keys[index] ?? index]);
    set(rows.filter((_, at) => at !== index));
    addButton.current?.focus();
  };
  return (
    <fieldset className="rows">
      <legend>{label}</legend>
      {hint !== undefined && <small>{hint}</small>}
      {rows.map((row, index) => (
        <fieldset key={keys[index]} className="row" aria-label={`${noun} ${index + 1}`}>
          {renderRow(row, (part) => set(rows.map((old, at) => (at === index ? { ...old, ...part } : old))), index)}
          <button
            type="button"
            className="quiet icon"
            aria-label={`Remove ${noun} ${index + 1}`}
            onClick={() => remove(index)}
          >
            <Trash2 />
          </button>
        </fieldset>
      ))}
      <button ref={addButton} type="button" className="small" onClick={() => set([...rows, newRow])}>
        <Plus /> Add {noun}
      </button>
    </fieldset>
  );
}
