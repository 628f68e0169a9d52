import { useRef, useState } from "react";

interface NavigationDialog {
  readonly isOpen: boolean;
  readonly setOpen: (isOpen: boolean) => void;
  readonly closeForNavigation: () => void;
  /** Moves focus to the new page after a navigation. Otherwise Radix returns focus to the dialog's button. */
  readonly onCloseAutoFocus: (event: Event) => void;
}

/** The state of a dialog that contains links to pages. */
export function useNavigationDialog(): NavigationDialog {
  const [isOpen, setOpen] = useState(false);
  const hasNavigated = useRef(false);
  return {
    isOpen,
    setOpen,
    closeForNavigation: () => {
      hasNavigated.current = true;
      setOpen(false);
    },
    onCloseAutoFocus: (event) => {
      if (!hasNavigated.current) return;
      hasNavigated.current = false;
      event.preventDefault();
      if (document.activeElement === document.body) document.getElementById("main")?.focus({ preventScroll: true });
    },
  };
}
