import { type CSSProperties, type ReactNode, useEffect, useRef, useState } from "react";

/** The number of rows rendered before the viewport has been measured. */
const firstRows = 30;
/** The maximum number of rows per section. */
const partRowsMax = 50;

interface TablePartProps<Row> {
  readonly rows: readonly Row[];
  /** The number of table rows that precede this section. */
  readonly before: number;
  readonly draw: (row: Row) => ReactNode;
  /** An optional heading row. */
  readonly heading?: ReactNode;
}

/** A table section that renders its rows only while it is near the viewport, so that large tables stay fast. */
export function TablePart<Row>({ rows, before, draw, heading }: TablePartProps<Row>): ReactNode {
  const place = useRef<HTMLTableSectionElement>(null);
  const [isNear, setNear] = useState(before < firstRows);
  const [height, setHeight] = useState<number>();
  useEffect(() => {
    const part = place.current;
    if (part === null) return;
    const look = (entries: readonly IntersectionObserverEntry[]): void => {
      const latest = entries.at(-1);
      if (latest === undefined || (!latest.isIntersecting && part.contains(document.activeElement))) return;
      if (!latest.isIntersecting && part.childElementCount > 0) setHeight(latest.boundingClientRect.height);
      setNear(latest.isIntersecting);
    };
    const observer = new IntersectionObserver(look, { rootMargin: "1000px 0px" });
    observer.observe(part);
    return () => observer.disconnect();
  }, []);
  if (isNear) {
    return (
      <tbody ref={place}>
        {heading}
        {rows.map(draw)}
      </tbody>
    );
  }
  const count = rows.length + (heading === undefined ? 0 : 1);
  return <tbody ref={place} className="unseen" style={{ "--rows": count, height } as CSSProperties} />;
}

interface Part<Row> {
  readonly rows: readonly Row[];
  readonly before: number;
}

/**
 * Splits rows into sections that are small enough to mount and unmount during scrolling. `before` is the number of
 * preceding rows.
 */
export function partsOf<Row>(rows: readonly Row[], before = 0): readonly Part<Row>[] {
  const starts = Array.from({ length: Math.ceil(rows.length / partRowsMax) }, (_, at) => at * partRowsMax);
  return starts.map((start) => ({ rows: rows.slice(start, start + partRowsMax), before: before + start }));
}
