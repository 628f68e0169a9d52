import { type ReactNode, useLayoutEffect, useRef, useState } from "react";
import { getErrorMessage } from "../data/api.ts";
import { useRole } from "../data/navigation.ts";
import { CommandLine } from "./common.tsx";

interface ActionProps {
  readonly label: string;
  /** A one-sentence description of the effect. */
  readonly description: string;
  /** The equivalent CLI command. */
  readonly command: string;
  readonly run: () => Promise<unknown>;
  /** The dialog's form fields. */
  readonly children?: ReactNode;
  /** Whether the action requires the admin role. */
  readonly requiresAdmin?: boolean;
  /** Whether the action is irreversible. */
  readonly isIrreversible?: boolean;
  readonly onOpen?: () => void;
}

/** A button that opens a confirmation dialog with the equivalent CLI command. Hidden from users without permission. */
export function Action(props: ActionProps): ReactNode {
  const [isOpen, setOpen] = useState(false);
  if (!useRole(props.requiresAdmin === true ? "admin" : "deploy")) return undefined;
  const open = (): void => {
    props.onOpen?.();
    setOpen(true);
  };
  return (
    <>
      <button type="button" onClick={open}>
        {props.label}
      </button>
      {isOpen && <ConfirmationDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function ConfirmationDialog({
  label,
  description,
  command,
  run,
  children,
  isIrreversible = false,
  onClose,
}: ActionProps & { readonly onClose: () => void }): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [error, setError] = useState("");
  const [isBusy, setBusy] = useState(false);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const confirm = async (): Promise<void> => {
    setBusy(true);
    setError("");
    try {
      await run();
      dialog.current?.close();
    } catch (reason) {
      setError(getErrorMessage(reason));
    } finally {
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} aria-label={label} onClose={onClose}>
      <form
        method="dialog"
        className="fields"
        onSubmit={(event) => {
          event.preventDefault();
          void confirm();
        }}
      >
        <h2>{label}</h2>
        <p>{description}</p>
        {children}
        <CommandLine text={command} />
        {error !== "" && (
          <p className="said error" role="alert">
            {error}
          </p>
        )}
        <menu>
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" className={isIrreversible ? "primary final" : "primary"} disabled={isBusy}>
            {label}
          </button>
        </menu>
      </form>
    </dialog>
  );
}
