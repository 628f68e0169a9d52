import { type KeyboardEvent, type ReactNode, useCallback, useEffect, useMemo, useRef, useState } from "react";
import { useLocation } from "wouter";
import type { Grant } from "../../../../model/api/responses.ts";
import { callApi } from "../data/api.ts";
import { useClusterSelector } from "../data/live.ts";
import { useRole } from "../data/navigation.ts";
import { type SearchResult, searchCluster } from "../data/search.ts";

/** Global search, opened with `/` or Ctrl-K. */
export function Search(): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState("");
  const [selectedIndex, setSelectedIndex] = useState(0);
  const [, navigate] = useLocation();
  const [isOpen, setOpen] = useState(false);
  const cluster = useClusterSelector((all) => (isOpen ? all : undefined));
  const grants = useGrants(isOpen);
  const hits = useMemo(
    () => (cluster === undefined ? [] : searchCluster(cluster, grants, text)),
    [cluster, grants, text],
  );
  const show = useCallback((): void => {
    setText("");
    setSelectedIndex(0);
    setOpen(true);
    dialog.current?.showModal();
  }, []);
  useEffect(() => {
    const open = (event: globalThis.KeyboardEvent): void => {
      const isTyping =
        event.target instanceof HTMLElement && event.target.matches("input, textarea, select, [contenteditable]");
      const isShortcut = (event.key === "k" && (event.ctrlKey || event.metaKey)) || (event.key === "/" && !isTyping);
      if (!isShortcut || document.querySelector("dialog[open]") !== null) return;
      event.preventDefault();
      show();
    };
    addEventListener("keydown", open);
    return () => removeEventListener("keydown", open);
  }, [show]);
  const openResult = (hit: SearchResult | undefined): void => {
    if (hit === undefined) return;
    dialog.current?.close();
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
      <button type="button" className="search" onClick={show}>
        Search <kbd>/</kbd>
      </button>
      <dialog
        ref={dialog}
        className="palette"
        aria-label="Search"
        onClose={({ currentTarget }) => setOpen(currentTarget.open)}
      >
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
              onClick={() => openResult(hit)}
            >
              <span>{hit.name}</span> <small>{hit.kind}</small>
            </div>
          ))}
        </div>
        <p className="soft" role="status">
          {hits.length === 0 && "No results."}
        </p>
      </dialog>
    </>
  );
}

/**
 * Fetches the access grants, which are not part of the live state. If the request fails, search still covers all other
 * objects.
 */
function useGrants(isOpen: boolean): readonly Grant[] {
  const [grants, setGrants] = useState<readonly Grant[]>([]);
  const isAdmin = useRole("admin");
  useEffect(() => {
    if (isOpen && isAdmin) callApi<readonly Grant[]>("/skein/v1/access").then(setGrants, () => undefined);
  }, [isOpen, isAdmin]);
  return grants;
}
