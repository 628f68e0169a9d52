import { Close, Content, Overlay, Portal, Root, Title, Trigger } from "@radix-ui/react-dialog";
import { LogOut, Menu, User, X } from "lucide-react";
import type { ReactNode } from "react";
import { Link, useLocation } from "wouter";
import { getErrorMessage } from "../../../../base/error.ts";
import { useClusterSelector } from "../data/live.ts";
import { getAuthHeaders, signOut } from "../data/session.ts";
import { findSection, sections } from "./sections.ts";
import { useNavigationDialog } from "./use-navigation-dialog.ts";

export function Sidebar(): ReactNode {
  return (
    <aside className="sidebar" aria-label="Sidebar">
      <SidebarContent />
    </aside>
  );
}

/** The message blocks the page, because the user is about to leave the computer. */
function reportFailedSignOut(error: unknown): void {
  alert(
    `Failed to sign out, so your session is still valid: ${getErrorMessage(error)}. Check the connection, and try again.`,
  );
}

/** Replaces the sidebar on narrow screens. */
export function Drawer(): ReactNode {
  const { isOpen, setOpen, closeForNavigation, onCloseAutoFocus } = useNavigationDialog();
  return (
    <Root open={isOpen} onOpenChange={setOpen}>
      <Trigger className="quiet icon drawer-button" aria-label="Open navigation">
        <Menu />
      </Trigger>
      <Portal>
        <Overlay className="overlay" />
        <Content className="sidebar drawer" aria-describedby={undefined} onCloseAutoFocus={onCloseAutoFocus}>
          <Title className="hidden">Navigation</Title>
          <SidebarContent onNavigate={closeForNavigation} />
          <Close className="quiet icon dialog-close" aria-label="Close navigation">
            <X />
          </Close>
        </Content>
      </Portal>
    </Root>
  );
}

function SidebarContent({ onNavigate = () => undefined }: { readonly onNavigate?: () => void }): ReactNode {
  const current = findSection(useLocation()[0]);
  return (
    <>
      <Link href="/" className="brand" onClick={onNavigate}>
        <img src="/icon.svg" alt="" width="26" height="26" /> Skein
      </Link>
      <nav aria-label="Main navigation">
        {sections.map(({ title, links }) => (
          <div key={title}>
            {title !== "" && <p>{title}</p>}
            <ul aria-label={title || undefined}>
              {links.map((link) => (
                <li key={link.href}>
                  <Link href={link.href} aria-current={link === current ? "page" : undefined} onClick={onNavigate}>
                    <link.icon /> {link.name}
                  </Link>
                </li>
              ))}
            </ul>
          </div>
        ))}
      </nav>
      <Account />
    </>
  );
}

function Account(): ReactNode {
  const caller = useClusterSelector((cluster) => cluster.caller);
  if (caller === undefined) return undefined;
  const permissions =
    caller.stacks === undefined
      ? caller.role
      : `${caller.role} in ${(caller.grantedStacks ?? caller.stacks).join(", ")}`;
  return (
    <div className="account">
      <User />
      <span className="who" title={`${caller.name}: ${permissions}`}>
        <b>{caller.name}</b> <small>{permissions}</small>
      </span>
      {location.protocol === "https:" && getAuthHeaders()["authorization"] !== undefined && (
        <button
          type="button"
          className="quiet icon"
          aria-label="Sign out"
          title="Sign out"
          onClick={() => void signOut().catch(reportFailedSignOut)}
        >
          <LogOut />
        </button>
      )}
    </div>
  );
}
