import type { LucideIcon } from "lucide-react";
import { type ReactNode, useState } from "react";
import { usePermission } from "../../data/permission.ts";

interface DialogButtonProps {
  readonly label: string;
  readonly icon?: LucideIcon;
  readonly className?: string;
  readonly requiresAdmin?: boolean;
  readonly stack?: string;
  readonly renderDialog: (onClose: () => void) => ReactNode;
}

/**
 * Like `Action`, for a dialog that fetches data or has its own state. The dialog exists only while it is open, so closing
 * it also discards secret values.
 */
export function DialogButton(props: DialogButtonProps): ReactNode {
  const { label, icon: Icon, className, requiresAdmin = false, stack, renderDialog } = props;
  const [isOpen, setOpen] = useState(false);
  if (!usePermission(requiresAdmin ? "admin" : "deploy", stack)) return undefined;
  return (
    <>
      <button type="button" className={className} onClick={() => setOpen(true)}>
        {Icon !== undefined && <Icon />}
        {label}
      </button>
      {isOpen && renderDialog(() => setOpen(false))}
    </>
  );
}
