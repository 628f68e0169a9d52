import { type ReactNode, useEffect, useRef, useState } from "react";
import { Link, useLocation, useSearch } from "wouter";
import { contentOf, type Entry, type Found, look, nameOf, shownBytesMax } from "../data/files.ts";
import { bytes } from "./amount.ts";
import { CommandLine } from "./common.tsx";
import "./files.css";

/** A file browser for a container, with downloads. The path is stored in the URL. */
export function Files({ container }: { readonly container: string }): ReactNode {
  useSearch(); // Called only to re-render, because its result is decoded twice, which breaks names that contain "%".
  const names = new URLSearchParams(location.search).get("path")?.match(/[^/]+/g) ?? [];
  const paths = names.map((_, at) => `/${names.slice(0, at + 1).join("/")}`);
  const path = paths.at(-1) ?? "/";
  return (
    <div className="files">
      <nav aria-label="Path">
        <PathLink path="/">Container</PathLink>
        {paths.map((one) => (
          <span key={one}>
            {" "}
            / <PathLink path={one}>{nameOf(one)}</PathLink>
          </span>
        ))}
      </nav>
      <Content key={`${container}${path}`} container={container} path={path} />
    </div>
  );
}

function PathLink({ path, children }: { readonly path: string; readonly children: ReactNode }): ReactNode {
  const [page] = useLocation();
  return <Link href={`${page}?path=${encodeURIComponent(path).replaceAll("%2F", "/")}`}>{children}</Link>;
}

function Content({ container, path }: { readonly container: string; readonly path: string }): ReactNode {
  const [found, setFound] = useState<Found>();
  const [error, setError] = useState<Error>();
  const [isSaving, setSaving] = useState(false);
  const left = useRef(AbortSignal.abort());
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    left.current = signal;
    look({ container, path, signal }).then(setFound, (failure: Error) => signal.aborted || setError(failure));
    return () => leaving.abort();
  }, [container, path]);
  const failure = error && (
    <p className="error" role="alert">
      {error.message}
    </p>
  );
  if (found === undefined) return failure ?? <p className="empty">Loading…</p>;
  const isFolder = found.kind === "folder";
  const download = (): void => {
    setSaving(true);
    setError(undefined);
    contentOf({ container, path: found.path, signal: left.current }, found.kind)
      .then((content) => save(content, isFolder ? `${nameOf(path)}.tar` : nameOf(path)))
      .catch(setError)
      .finally(() => setSaving(false));
  };
  return (
    <>
      <div className="download">
        <CommandLine text={`docker cp ${shellWord(`${container.slice(0, 12)}:${found.path}`)} .`} />
        <button type="button" disabled={isSaving} onClick={download}>
          {isSaving ? "Downloading…" : `Download (${isFolder ? "tar" : bytes(found.size)})`}
        </button>
      </div>
      {failure}
      {isFolder ? <Folder {...found} /> : <Text {...found} />}
    </>
  );
}

function Folder({ path, entries, isWhole }: Found & { readonly kind: "folder" }): ReactNode {
  if (entries.length === 0) return <p className="empty">This directory is empty.</p>;
  const rank = ({ kind }: Entry): number => (kind === "folder" ? 0 : 1);
  const sorted = entries.toSorted((left, right) => rank(left) - rank(right) || left.name.localeCompare(right.name));
  const dates = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
  return (
    <>
      {!isWhole && (
        <p className="soft">
          This directory is too large to list completely. To open a specific path, enter it in the URL.
        </p>
      )}
      <ul aria-label="Files">
        {sorted.map(({ name, kind, size, changedAt }) => (
          <li key={name}>
            <PathLink path={`${path === "/" ? "" : path}/${name}`}>
              {kind === "folder" ? <b>{name}/</b> : name}
            </PathLink>
            <span>{kind === "file" ? bytes(size) : kind === "folder" ? "directory" : kind}</span>
            <time>{new Date(changedAt).getTime() > 0 && dates.format(changedAt)}</time>
          </li>
        ))}
      </ul>
    </>
  );
}

function Text({ text, size }: Found & { readonly kind: "file" }): ReactNode {
  if (!text) return <p className="empty">This file is {text === "" ? "empty" : "binary"}.</p>;
  return (
    <>
      {size > shownBytesMax && <p className="soft">Showing the first {bytes(shownBytesMax)}.</p>}
      <pre>{text}</pre>
    </>
  );
}

function save(content: Blob, name: string): void {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

/** File names are untrusted, and users paste this command into a shell. */
function shellWord(text: string): string {
  return /^[\w./:-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
