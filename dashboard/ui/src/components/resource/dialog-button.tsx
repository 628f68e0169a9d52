import type { LucideIcon } from "lucide-react";
import { type ReactNode, useState } from "react";

interface DialogButtonProps {
  readonly label: string;
  readonly icon: LucideIcon;
  readonly renderDialog: (close: () => void) => ReactNode;
}

/** A primary button whose dialog owns the form's state, so that closing the dialog discards secret values. */
export function DialogButton({ label, icon: Icon, renderDialog }: DialogButtonProps): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" className="primary" onClick={() => setOpen(true)}>
        <Icon />
        {label}
      </button>
      {isOpen && renderDialog(() => setOpen(false))}
    </>
  );
}
