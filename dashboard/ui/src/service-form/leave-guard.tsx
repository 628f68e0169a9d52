import { type ReactNode, useLayoutEffect, useState } from "react";
import { Dialog } from "../components/ui/dialog.tsx";
import { interceptHistoryTraversal } from "./history-traversal.ts";

/**
 * While this component is rendered, the user must confirm before leaving the page. The router cannot block a
 * navigation, so this component intercepts the History API.
 */
export function LeaveGuard({ onDiscard }: { readonly onDiscard: () => void }): ReactNode {
  const [pending, setPending] = useState<{ readonly leave: () => void }>();
  useLayoutEffect(() => {
    const { href } = location;
    const pushState = history.pushState.bind(history);
    const listeners = new AbortController();
    const { signal } = listeners;
    const release = (): void => {
      listeners.abort();
      interceptHistoryTraversal(undefined);
      history.pushState = pushState;
    };
    const ask = (navigate: () => void): void =>
      setPending({
        leave: () => {
          release();
          navigate();
        },
      });
    history.pushState = (...args) => {
      if (new URL(args[2] ?? href, href).href !== href) ask(() => pushState(...args));
    };
    const onPopState = (event: PopStateEvent): void => {
      // A link to an anchor, such as the skip link, stays on the page.
      if (location.pathname === new URL(href).pathname) return;
      // The browser has already changed the URL. Restore it before the router's listener runs.
      event.stopImmediatePropagation();
      pushState(undefined, "", href);
      ask(() => history.back());
    };
    interceptHistoryTraversal(onPopState);
    addEventListener("beforeunload", (event) => event.preventDefault(), { signal });
    return release;
  }, []);
  if (pending === undefined) return undefined;
  const cancelNavigation = (): void => setPending(undefined);
  const discard = (): void => {
    onDiscard();
    pending.leave();
  };
  return (
    <Dialog title="Discard your changes?" description="Your changes have not been applied." onClose={cancelNavigation}>
      <menu>
        <button type="button" onClick={cancelNavigation}>
          Keep editing
        </button>
        <button type="button" className="danger" onClick={discard}>
          Discard changes
        </button>
      </menu>
    </Dialog>
  );
}
