import type { ReactNode } from "react";

/** Links to a route's URL, unless its host is a wildcard. */
export function RouteUrl({ url }: { readonly url: string }): ReactNode {
  if (url.includes("*")) return <span>{url}</span>;
  return (
    <a href={url} target="_blank" rel="noreferrer">
      {url}
    </a>
  );
}
