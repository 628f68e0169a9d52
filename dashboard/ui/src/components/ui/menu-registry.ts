import type { LucideIcon } from "lucide-react";
import { createContext } from "react";

export interface MenuEntry {
  readonly label: string;
  readonly icon: LucideIcon | undefined;
  readonly isDanger: boolean;
  readonly select: () => void;
}

/** Adds an entry to the enclosing `ActionMenu`, and returns a function that removes the entry. */
export const MenuRegistry = createContext<((entry: MenuEntry) => () => void) | undefined>(undefined);
