import { type KeyboardEvent, type ReactNode, useCallback, useEffect, useMemo, useRef, useState } from "react";
import { useLocation } from "wouter";
import type { Grant } from "../../../model/api/responses.ts";
import { ask } from "../data/api.ts";
import { usePart } from "../data/live.ts";
import { useRole } from "../data/places.ts";
import { type Hit, hitsFor } from "../data/search.ts";

/** Global search, opened with `/` or Ctrl-K. */
export function Search(): ReactNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const [text, setText] = useState("");
  const [at, setAt] = useState(0);
  const [, navigate] = useLocation();
  const [isOpen, setOpen] = useState(false);
  const cluster = usePart((all) => (isOpen ? all : undefined));
  const grants = useGrants(isOpen);
  const hits = useMemo(() => (cluster === undefined ? [] : hitsFor(cluster, grants, text)), [cluster, grants, text]);
  const show = useCallback((): void => {
    setText("");
    setAt(0);
    setOpen(true);
    dialog.current?.showModal();
  }, []);
  useEffect(() => {
    const open = (event: globalThis.KeyboardEvent): void => {
      const isTyping =
        event.target instanceof HTMLElement && event.target.matches("input, textarea, select, [contenteditable]");
      const isAsked = (event.key === "k" && (event.ctrlKey || event.metaKey)) || (event.key === "/" && !isTyping);
      if (!isAsked || document.querySelector("dialog[open]") !== null) return;
      event.preventDefault();
      show();
    };
    addEventListener("keydown", open);
    return () => removeEventListener("keydown", open);
  }, [show]);
  const go = (hit: Hit | undefined): void => {
    if (hit === undefined) return;
    dialog.current?.close();
    navigate(hit.href);
  };
  const steer = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step !== undefined) {
      event.preventDefault();
      setAt((before) => Math.min(Math.max(before + step, 0), hits.length - 1));
    }
    if (event.key === "Enter") {
      event.preventDefault();
      go(hits[at]);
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
          aria-activedescendant={hits[at] === undefined ? undefined : `hit-${at}`}
          aria-label="Search everything"
          placeholder="Search by name, image, port or address"
          value={text}
          onChange={(event) => {
            setText(event.target.value);
            setAt(0);
          }}
          onKeyDown={steer}
        />
        <div id="hits" role="listbox" aria-label="Search results">
          {hits.map((hit, index) => (
            // biome-ignore lint/a11y/useFocusableInteractive: Focus stays in the input.
            // biome-ignore lint/a11y/useKeyWithClickEvents: The input handles the keys.
            <div
              key={hit.href + hit.name}
              id={`hit-${index}`}
              role="option"
              aria-selected={index === at}
              onClick={() => go(hit)}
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

/** Grants are not part of the live state. If the request fails, search still covers everything else. */
function useGrants(isOpen: boolean): readonly Grant[] {
  const [grants, setGrants] = useState<readonly Grant[]>([]);
  const isAdmin = useRole("admin");
  useEffect(() => {
    if (isOpen && isAdmin) ask<readonly Grant[]>("/skein/v1/access").then(setGrants, () => undefined);
  }, [isOpen, isAdmin]);
  return grants;
}
