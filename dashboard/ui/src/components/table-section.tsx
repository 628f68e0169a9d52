import { type CSSProperties, type ReactNode, useEffect, useRef, useState } from "react";

/** The number of rows rendered before the viewport has been measured. */
const initialRowCount = 30;
/** The maximum number of rows per section. */
const maxRowsPerSection = 50;

interface TableSectionProps<Row> {
  readonly rows: readonly Row[];
  /** The number of table rows that precede this section. */
  readonly before: number;
  readonly renderRow: (row: Row) => ReactNode;
  /** An optional heading row. */
  readonly heading?: ReactNode;
}

/** A table section that renders its rows only while it is near the viewport, so that large tables stay fast. */
export function TableSection<Row>({ rows, before, renderRow, heading }: TableSectionProps<Row>): ReactNode {
  const sectionRef = useRef<HTMLTableSectionElement>(null);
  const [isNear, setNear] = useState(before < initialRowCount);
  const [height, setHeight] = useState<number>();
  useEffect(() => {
    const part = sectionRef.current;
    if (part === null) return;
    const handleIntersection = (entries: readonly IntersectionObserverEntry[]): void => {
      const latest = entries.at(-1);
      if (latest === undefined || (!latest.isIntersecting && part.contains(document.activeElement))) return;
      if (!latest.isIntersecting && part.childElementCount > 0) setHeight(latest.boundingClientRect.height);
      setNear(latest.isIntersecting);
    };
    const observer = new IntersectionObserver(handleIntersection, { rootMargin: "1000px 0px" });
    observer.observe(part);
    return () => observer.disconnect();
  }, []);
  if (isNear) {
    return (
      <tbody ref={sectionRef}>
        {heading}
        {rows.map(renderRow)}
      </tbody>
    );
  }
  const count = rows.length + (heading === undefined ? 0 : 1);
  return <tbody ref={sectionRef} className="unseen" style={{ "--rows": count, height } as CSSProperties} />;
}

interface Section<Row> {
  readonly rows: readonly Row[];
  readonly before: number;
}

/**
 * Splits rows into sections that are small enough to mount and unmount during scrolling. `before` is the number of
 * preceding rows.
 */
export function splitIntoSections<Row>(rows: readonly Row[], before = 0): readonly Section<Row>[] {
  const starts = Array.from({ length: Math.ceil(rows.length / maxRowsPerSection) }, (_, at) => at * maxRowsPerSection);
  return starts.map((start) => ({ rows: rows.slice(start, start + maxRowsPerSection), before: before + start }));
}
