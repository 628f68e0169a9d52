import type { Route, routeSections } from "./routes.ts";

/* Finds the type of a response from the request's path, which may be a template literal with a query string. */

type Sections = typeof routeSections;
type Entries = {
  [Section in keyof Sections]: {
    [Key in keyof Sections[Section]]: Sections[Section][Key] extends Route<infer Response> ? [Key, Response] : never;
  }[keyof Sections[Section]];
}[keyof Sections];

/** A parameter such as `{id}` matches any one segment. */
type Matches<Pattern, Request> = Pattern extends `${infer Expected}/${infer OtherExpected}`
  ? Request extends `${infer Actual}/${infer OtherActual}`
    ? MatchesSegment<Expected, Actual> extends true
      ? Matches<OtherExpected, OtherActual>
      : false
    : false
  : Request extends `${string}/${string}`
    ? false
    : MatchesSegment<Pattern, Request>;
type MatchesSegment<Expected, Actual> = Expected extends `{${string}}` ? true : Actual extends Expected ? true : false;

type Find<Request, Entry = Entries> = Entry extends [infer Pattern, unknown]
  ? Matches<Pattern, Request> extends true
    ? Entry
    : never
  : never;
type WithoutQuery<Path> = Path extends `${infer Bare}?${string}` ? Bare : Path;

/**
 * The response to a request. Docker's own routes are not in the table, so their callers name the type in `Body`. A
 * misspelled route has a response without any usable field.
 */
export type ResponseOf<Method extends string, Path extends string, Body> = Path extends `/skein/v1/${string}`
  ? [Find<`${Method} ${WithoutQuery<Path>}`>] extends [never]
    ? { readonly unknownRoute: Path }
    : Find<`${Method} ${WithoutQuery<Path>}`>[1]
  : Body;
