import { type ReactNode, useLayoutEffect, useRef } from "react";
import { Link } from "wouter";

interface TabsProps {
  /** The page's path. Each tab has its own subpath, so that it can be linked to. */
  readonly base: string;
  readonly current: string;
  readonly names: Readonly<Record<string, string>>;
}

export function Tabs({ base, current, names }: TabsProps): ReactNode {
  const bar = useRef<HTMLElement>(null);
  // Scroll the current tab into view. On a phone, the tab bar scrolls sideways and the tab could be hidden.
  useLayoutEffect(() => {
    const element = bar.current;
    if (element === null) return;
    const observer = new ResizeObserver(() => {
      const tab = element.querySelector<HTMLElement>(`[href$="/${CSS.escape(current)}"]`);
      if (tab !== null) element.scrollLeft = tab.offsetLeft - (element.clientWidth - tab.offsetWidth) / 2;
    });
    observer.observe(element);
    return () => observer.disconnect();
  }, [current]);
  return (
    <nav ref={bar} className="tabs" aria-label="Tabs">
      {Object.entries(names).map(([key, name]) => (
        <Link key={key} href={`${base}/${key}`} aria-current={key === current ? "page" : undefined}>
          {name}
        </Link>
      ))}
    </nav>
  );
}
