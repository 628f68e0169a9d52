import { type ReactNode, useLayoutEffect, useRef, useState } from "react";
import { messageOf } from "../data/api.ts";
import { useRole } from "../data/places.ts";
import { CommandLine } from "./common.tsx";

interface ActionProps {
  readonly label: string;
  /** What will happen, in a sentence. */
  readonly explain: string;
  /** The command that does the same. */
  readonly command: string;
  readonly run: () => Promise<unknown>;
  /** Fields of the dialog. */
  readonly children?: ReactNode;
  /** Admins alone may do it. */
  readonly isAdmins?: boolean;
  /** It cannot be undone. */
  readonly isFinal?: boolean;
  readonly onOpen?: () => void;
}

/** A button that asks before it acts, and shows the command that would do the same. Who may not do it does not see it. */
export function Action(props: ActionProps): ReactNode {
  const [isOpen, setOpen] = useState(false);
  if (!useRole(props.isAdmins === true ? "admin" : "deploy")) return undefined;
  const open = (): void => {
    props.onOpen?.();
    setOpen(true);
  };
  return (
    <>
      <button type="button" onClick={open}>
        {props.label}
      </button>
      {isOpen && <Confirmation {...props} onClose={() => setOpen(false)} />}
    </>
  );
}

function Confirmation({
  label,
  explain,
  command,
  run,
  children,
  isFinal = false,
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
      setError(messageOf(reason));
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
        <p>{explain}</p>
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
          <button type="submit" className={isFinal ? "primary final" : "primary"} disabled={isBusy}>
            {label}
          </button>
        </menu>
      </form>
    </dialog>
  );
}
