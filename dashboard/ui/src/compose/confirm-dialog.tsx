import type { ReactNode } from "react";
import { Dialog } from "../components/ui/dialog.tsx";

/** A question about input that the user would lose. */
export interface Confirmation {
  readonly title: string;
  readonly description: string;
  readonly label: string;
  readonly onConfirm: () => void;
}

export function ConfirmDialog(props: Confirmation & { readonly onClose: () => void }): ReactNode {
  const { title, description, label, onConfirm, onClose } = props;
  const confirm = (): void => {
    onClose();
    onConfirm();
  };
  return (
    <Dialog title={title} description={description} onClose={onClose}>
      <menu>
        <button type="button" onClick={onClose}>
          Keep editing
        </button>
        <button type="button" className="danger" onClick={confirm}>
          {label}
        </button>
      </menu>
    </Dialog>
  );
}
