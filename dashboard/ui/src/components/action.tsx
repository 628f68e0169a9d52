import type { LucideIcon } from "lucide-react";
import type { ReactNode } from "react";
import { useClusterSelector } from "../data/live.ts";
import { useOperation } from "../data/use-operation.ts";
import { CommandLine } from "./common.tsx";
import { Dialog } from "./ui/dialog.tsx";
import { DialogButton } from "./ui/dialog-button.tsx";
import { Form } from "./ui/form.tsx";
import { FormError } from "./ui/rejection.tsx";

interface ActionProps {
  readonly label: string;
  /** The dialog's title and the text of its submit button. Both default to the label. */
  readonly title?: string;
  readonly submitLabel?: string;
  /** A one-sentence description of the effect. */
  readonly description: string;
  /** The equivalent CLI command. */
  readonly command: string;
  /** Must pass the signal to every request. Closing the dialog aborts the signal. */
  readonly run: (signal: AbortSignal) => Promise<unknown>;
  /** The dialog's form fields. */
  readonly children?: ReactNode;
  /** Whether the action requires the admin role. */
  readonly requiresAdmin?: boolean;
  /** The stack of the affected object, or "" if the object belongs to no stack. See `usePermission`. */
  readonly stack?: string | undefined;
  /** Whether the action is irreversible. Implies the "danger" variant. */
  readonly isIrreversible?: boolean;
  readonly variant?: "default" | "primary" | "danger" | "quiet";
  readonly icon?: LucideIcon;
  readonly size?: "normal" | "wide";
  /** Disables the submit button, for example while a preview is loading. */
  readonly isSubmitDisabled?: boolean;
  /** Marks only the submit button as dangerous, because the dialog has found a harmful effect. */
  readonly isSubmitDanger?: boolean;
  readonly onOpen?: () => void;
}

/** A `DialogButton` that opens a confirmation dialog with the equivalent CLI command. */
export function Action(props: ActionProps): ReactNode {
  const {
    label,
    icon,
    requiresAdmin,
    stack,
    onOpen,
    variant = props.isIrreversible === true ? "danger" : "default",
  } = props;
  return (
    <DialogButton
      {...{ label, icon, requiresAdmin, stack, onOpen }}
      className={variant}
      renderDialog={(onClose) => <ActionDialog {...props} variant={variant} onClose={onClose} />}
    />
  );
}

/** The dialog of an `Action`, for callers that open it themselves. */
export function ActionDialog(props: ActionProps & { readonly onClose: () => void }): ReactNode {
  const { label, title = label, submitLabel = label, description, command, run, children, onClose } = props;
  const { start, cancel, isBusy, error } = useOperation(title);
  const isOffline = useClusterSelector(
    ({ disconnectedSince, leaderless }) => (disconnectedSince ?? leaderless) !== undefined,
  );
  const isDanger = props.variant === "danger" || props.isIrreversible === true || props.isSubmitDanger === true;
  const close = (): void => {
    cancel();
    onClose();
  };
  const submit = async (): Promise<void> => {
    if (await start(run)) onClose();
  };
  return (
    <Dialog title={title} description={description} size={props.size} onClose={close}>
      <Form error={error} onSubmit={() => void submit()}>
        {children}
        <CommandLine text={command} />
        <FormError />
        {isBusy && isOffline && (
          <p className="error warning" role="status">
            Waiting for a manager. The request is retried for up to 30 seconds, unless you cancel it.
          </p>
        )}
        <menu>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <button
            type="submit"
            className={isDanger ? "primary danger" : "primary"}
            aria-busy={isBusy}
            disabled={isBusy || props.isSubmitDisabled}
          >
            {submitLabel}
          </button>
        </menu>
      </Form>
    </Dialog>
  );
}
