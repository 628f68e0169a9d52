import { Close, Content, Description, Overlay, Portal, Root, Title } from "@radix-ui/react-dialog";
import { X } from "lucide-react";
import { type ReactNode, useState } from "react";

interface DialogProps {
  readonly title: string;
  readonly description?: ReactNode;
  /** Use "wide" for diffs, tables and long forms. */
  readonly size?: "normal" | "wide" | undefined;
  readonly onClose: () => void;
  readonly children: ReactNode;
}

/** A modal dialog that is open for as long as it is rendered. Put its buttons in a `menu` element. */
export function Dialog({ title, description, size = "normal", onClose, children }: DialogProps): ReactNode {
  const restoreFocus = useFocusRestoration();
  return (
    <Root open onOpenChange={onClose}>
      <Portal>
        <Overlay className="overlay">
          <Content
            className={`dialog ${size}`}
            {...(description === undefined && { "aria-describedby": undefined })}
            // A stray click must not discard the form or cancel a request.
            onInteractOutside={(event) => event.preventDefault()}
            onCloseAutoFocus={restoreFocus}
          >
            <Title>{title}</Title>
            {description !== undefined && <Description className="soft">{description}</Description>}
            {children}
            <Close className="quiet icon dialog-close" aria-label="Close dialog">
              <X />
            </Close>
          </Content>
        </Overlay>
      </Portal>
    </Root>
  );
}

/**
 * Restores focus when the dialog closes. Radix does this only for its own trigger component, but our dialogs are also
 * opened from menus and keyboard shortcuts.
 */
function useFocusRestoration(): (event: Event) => void {
  const [opener] = useState(() => document.activeElement);
  return (event) => {
    event.preventDefault();
    if (opener instanceof HTMLElement && document.activeElement === document.body) opener.focus();
  };
}
