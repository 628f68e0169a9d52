import { Content, Overlay, Portal, Root, Title, Trigger } from "@radix-ui/react-dialog";
import { SearchIcon } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useEffect, useMemo, useState } from "react";
import { useLocation } from "wouter";
import type { Grant } from "../../../../model/api/responses.ts";
import { scrollIntoView } from "../components/ui/scroll.ts";
import { callApi } from "../data/api.ts";
import { useCluster } from "../data/live.ts";
import { useRole } from "../data/navigation.ts";
import { type SearchResult, searchCluster } from "./search-index.ts";
import { findSection } from "./sections.ts";
import { useNavigationDialog } from "./use-navigation-dialog.ts";

/** Global search, opened with `/` or Ctrl-K. */
export function Search(): ReactNode {
  const { isOpen, setOpen, closeForNavigation, onCloseAutoFocus } = useNavigationDialog();
  useEffect(() => {
    const open = (event: globalThis.KeyboardEvent): void => {
      const isTyping =
        event.target instanceof HTMLElement && event.target.matches("input, textarea, select, [contenteditable]");
      const isShortcut = (event.key === "k" && (event.ctrlKey || event.metaKey)) || (event.key === "/" && !isTyping);
      if (!isShortcut || document.querySelector("[role=dialog]") !== null) return;
      event.preventDefault();
      setOpen(true);
    };
    addEventListener("keydown", open);
    return () => removeEventListener("keydown", open);
  }, [setOpen]);
  return (
    <Root open={isOpen} onOpenChange={setOpen}>
      <Trigger className="search" aria-label="Search">
        <SearchIcon /> <span>Search</span> <kbd>/</kbd>
      </Trigger>
      <Portal>
        <Overlay className="overlay">
          <Content className="dialog palette" aria-describedby={undefined} onCloseAutoFocus={onCloseAutoFocus}>
            <Title className="hidden">Search</Title>
            <Palette onClose={closeForNavigation} />
          </Content>
        </Overlay>
      </Portal>
    </Root>
  );
}

function Palette({ onClose }: { readonly onClose: () => void }): ReactNode {
  const [text, setText] = useState("");
  const [selectedIndex, setSelectedIndex] = useState(0);
  const [, navigate] = useLocation();
  const cluster = useCluster();
  const grants = useGrants();
  const hits = useMemo(() => searchCluster(cluster, grants, text), [cluster, grants, text]);
  const openResult = (hit: SearchResult | undefined): void => {
    if (hit === undefined) return;
    onClose();
    navigate(hit.href);
  };
  const handleKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) {
      event.preventDefault();
      setSelectedIndex((before) => Math.min(Math.max(before + step, 0), hits.length - 1));
    }
    if (event.key === "Enter") {
      event.preventDefault();
      openResult(hits[selectedIndex]);
    }
  };
  return (
    <>
      <input
        type="search"
        role="combobox"
        aria-expanded="true"
        aria-controls="hits"
        aria-activedescendant={hits[selectedIndex] === undefined ? undefined : `hit-${selectedIndex}`}
        aria-label="Search everything"
        placeholder="Search by name, image, port or address"
        value={text}
        onChange={(event) => {
          setText(event.target.value);
          setSelectedIndex(0);
        }}
        onKeyDown={handleKeyDown}
      />
      <div id="hits" role="listbox" aria-label="Search results">
        {hits.map((hit, index) => (
          // biome-ignore lint/a11y/useFocusableInteractive: Focus stays in the input.
          // biome-ignore lint/a11y/useKeyWithClickEvents: The input handles the keys.
          <div
            key={hit.href + hit.name}
            id={`hit-${index}`}
            role="option"
            aria-selected={index === selectedIndex}
            ref={index === selectedIndex ? scrollIntoView : undefined}
            onClick={() => openResult(hit)}
          >
            <ResultIcon href={hit.href} /> <span>{hit.name}</span> <small>{hit.kind}</small>
          </div>
        ))}
      </div>
      <p className="soft" role="status">
        {hits.length === 0 && "No results."}
      </p>
    </>
  );
}

function ResultIcon({ href }: { readonly href: string }): ReactNode {
  const Icon = findSection(href)?.icon ?? SearchIcon;
  return <Icon />;
}

/**
 * Fetches the access grants, which are not part of the live state. If the request fails, search still covers all other
 * objects.
 */
function useGrants(): readonly Grant[] {
  const [grants, setGrants] = useState<readonly Grant[]>([]);
  const isAdmin = useRole("admin");
  useEffect(() => {
    if (isAdmin) callApi("/skein/v1/access").then(setGrants, () => undefined);
  }, [isAdmin]);
  return grants;
}
