import { Content, Item, Portal, Root, Trigger } from "@radix-ui/react-dropdown-menu";
import { Ellipsis } from "lucide-react";
import { type ReactNode, useCallback, useRef, useState } from "react";
import { type MenuEntry, MenuRegistry } from "./menu-registry.ts";

interface ActionMenuProps {
  /** The button's accessible name. In a table, name the row: "Actions for web". */
  readonly label?: string;
  /** `Action` elements, or components that render them. */
  readonly children: ReactNode;
}

/**
 * Groups actions in a dropdown menu, with the destructive actions last. The actions are mounted outside the menu, so
 * that their dialogs stay open after the menu closes. The button is hidden if the user has permission for none of the
 * actions.
 */
export function ActionMenu({ label = "More actions", children }: ActionMenuProps): ReactNode {
  const [entries, setEntries] = useState<readonly MenuEntry[]>([]);
  const selected = useRef<MenuEntry>(undefined);
  const register = useCallback((entry: MenuEntry) => {
    setEntries((before) => [...before, entry]);
    return () => setEntries((before) => before.filter((other) => other !== entry));
  }, []);
  // Open the dialog only after focus has returned to the menu button. When the dialog closes, it then restores focus to
  // that button.
  const openSelected = (): void => {
    const entry = selected.current;
    selected.current = undefined;
    if (entry !== undefined) queueMicrotask(entry.select);
  };
  const sortedEntries = [...entries].sort((left, right) => Number(left.isDanger) - Number(right.isDanger));
  return (
    <>
      <MenuRegistry value={register}>{children}</MenuRegistry>
      {entries.length > 0 && (
        <Root modal={false}>
          <Trigger className="icon" aria-label={label}>
            <Ellipsis />
          </Trigger>
          <Portal>
            <Content className="menu" align="end" sideOffset={4} collisionPadding={8} onCloseAutoFocus={openSelected}>
              {sortedEntries.map((entry) => (
                <Item
                  key={entry.label}
                  className={entry.isDanger ? "danger" : undefined}
                  onSelect={() => {
                    selected.current = entry;
                  }}
                >
                  {entry.icon !== undefined && <entry.icon />}
                  {entry.label}
                </Item>
              ))}
            </Content>
          </Portal>
        </Root>
      )}
    </>
  );
}
