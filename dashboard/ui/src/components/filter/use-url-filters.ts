import { useSearchParams } from "wouter";

export interface UrlFilters<Name extends string> {
  /** A filter that is not set has the value "". */
  readonly filters: Readonly<Record<Name, string>>;
  readonly isFiltered: boolean;
  readonly setFilters: (changes: Partial<Record<Name, string>>) => void;
  readonly clearFilters: () => void;
}

/** Keeps a page's filters in the query string, so that a filtered view can be shared and survives a reload. */
export function useUrlFilters<Name extends string>(names: readonly Name[]): UrlFilters<Name> {
  const [params, setParams] = useSearchParams();
  const write = (entries: readonly (readonly [string, string | undefined])[]): void => {
    const next = new URLSearchParams(location.search);
    for (const [name, value] of entries) {
      if (value) next.set(name, value);
      else next.delete(name);
    }
    // Replace the current history entry. Otherwise, every keystroke in a text filter would add a new entry.
    setParams(next, { replace: true });
  };
  return {
    // The cast is safe because there is one entry for each name.
    filters: Object.fromEntries(names.map((name) => [name, params.get(name) ?? ""])) as Record<Name, string>,
    isFiltered: names.some((name) => params.get(name)),
    setFilters: (changes) => write(Object.entries<string | undefined>(changes)),
    clearFilters: () => write(names.map((name) => [name, ""])),
  };
}
