import { type ReactNode, useEffect, useRef, useState } from "react";
import { Link, useLocation, useSearch } from "wouter";
import type { Task } from "../../../../../model/api/responses.ts";
import { downloadFile } from "../../data/download.ts";
import {
  downloadPath,
  type Entry,
  getBaseName,
  listSecretPaths,
  maxPreviewBytes,
  type PathContent,
  readPath,
} from "../../data/files.ts";
import { CommandLine } from "../common.tsx";
import { formatBytes, quoteShellArgument } from "../format.ts";
import "./files.css";

interface Source {
  readonly container: string;
  readonly spec: Task["Spec"]["ContainerSpec"];
}

/** A file browser for a container, with downloads. The path is stored in the URL. */
export function Files({ container, spec }: Source): ReactNode {
  // `useSearch` is called only to trigger a re-render. The path is read directly from the URL. Reading it from the hook
  // would decode it twice, which breaks names that contain "%".
  useSearch();
  const names = new URLSearchParams(location.search).get("path")?.match(/[^/]+/g) ?? [];
  const paths = names.map((_, at) => `/${names.slice(0, at + 1).join("/")}`);
  const path = paths.at(-1) ?? "/";
  return (
    <div className="files">
      <nav aria-label="Path">
        <PathLink path="/">Container</PathLink>
        {paths.map((item) => (
          <span key={item}>
            {" "}
            / <PathLink path={item}>{getBaseName(item)}</PathLink>
          </span>
        ))}
      </nav>
      <Content key={`${container}${path}`} container={container} spec={spec} path={path} />
    </div>
  );
}

function PathLink({ path, children }: { readonly path: string; readonly children: ReactNode }): ReactNode {
  const [page] = useLocation();
  return <Link href={`${page}?path=${encodeURIComponent(path).replaceAll("%2F", "/")}`}>{children}</Link>;
}

function Content({ container, spec, path }: Source & { readonly path: string }): ReactNode {
  const [secretPaths] = useState(() => listSecretPaths(spec));
  const [found, setFound] = useState<PathContent>();
  const [error, setError] = useState<Error>();
  const [isSaving, setSaving] = useState(false);
  const unmountSignal = useRef(AbortSignal.abort());
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    unmountSignal.current = signal;
    readPath({ container, path, secretPaths, signal }).then(
      setFound,
      (failure: Error) => signal.aborted || setError(failure),
    );
    return () => controller.abort();
  }, [container, path, secretPaths]);
  const failure = error && (
    <p className="error" role="alert">
      {error.message}
    </p>
  );
  if (found === undefined) return failure ?? <p className="empty">Loading…</p>;
  const isDirectory = found.kind === "directory";
  const download = (): void => {
    setSaving(true);
    setError(undefined);
    downloadPath({ container, path: found.path, secretPaths, signal: unmountSignal.current }, found.kind)
      .then((content) => downloadFile(isDirectory ? `${getBaseName(path)}.tar` : getBaseName(path), [content]))
      .catch(setError)
      .finally(() => setSaving(false));
  };
  return (
    <>
      <div className="download">
        <CommandLine text={`docker cp ${quoteShellArgument(`${container.slice(0, 12)}:${found.path}`)} .`} />
        <button type="button" disabled={isSaving} onClick={download}>
          {isSaving ? "Downloading…" : `Download (${isDirectory ? "tar" : formatBytes(found.size)})`}
        </button>
      </div>
      {failure}
      {isDirectory ? <DirectoryListing {...found} /> : <FilePreview {...found} />}
    </>
  );
}

function DirectoryListing({
  path,
  entries,
  isComplete: isListingComplete,
}: PathContent & { readonly kind: "directory" }): ReactNode {
  if (entries.length === 0) return <p className="empty">This directory is empty.</p>;
  const getSortRank = ({ kind }: Entry): number => (kind === "directory" ? 0 : 1);
  const sortedEntries = entries.toSorted(
    (left, right) => getSortRank(left) - getSortRank(right) || left.name.localeCompare(right.name),
  );
  const dateFormat = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
  return (
    <>
      {!isListingComplete && (
        <p className="soft">
          This directory is too large to list completely. To open a specific path, enter it in the URL.
        </p>
      )}
      <ul aria-label="Files">
        {sortedEntries.map(({ name, kind, size, modifiedAt }) => (
          <li key={name}>
            <PathLink path={`${path === "/" ? "" : path}/${name}`}>
              {kind === "directory" ? <b>{name}/</b> : name}
            </PathLink>
            <span>{kind === "file" ? formatBytes(size) : kind}</span>
            <time>{new Date(modifiedAt).getTime() > 0 && dateFormat.format(modifiedAt)}</time>
          </li>
        ))}
      </ul>
    </>
  );
}

function FilePreview({ text, size }: PathContent & { readonly kind: "file" }): ReactNode {
  if (!text) return <p className="empty">This file is {text === "" ? "empty" : "binary"}.</p>;
  return (
    <>
      {size > maxPreviewBytes && <p className="soft">Showing the first {formatBytes(maxPreviewBytes)}.</p>}
      <pre>{text}</pre>
    </>
  );
}
