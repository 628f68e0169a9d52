import type { ReactNode } from "react";
import { Link } from "wouter";

interface TabsProps {
  /** The page's path. Each tab has its own subpath, so that it can be linked to. */
  readonly base: string;
  readonly current: string;
  readonly names: Readonly<Record<string, string>>;
}

export function Tabs({ base, current, names }: TabsProps): ReactNode {
  return (
    <nav className="tabs" aria-label="Tabs">
      {Object.entries(names).map(([key, name]) => (
        <Link key={key} href={`${base}/${key}`} aria-current={key === current ? "page" : undefined}>
          {name}
        </Link>
      ))}
    </nav>
  );
}
