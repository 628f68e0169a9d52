import { type CSSProperties, isValidElement, type ReactNode } from "react";
import { splitIntoSections, TableSection } from "./table-section.tsx";
import { EmptyState } from "./ui/layout.tsx";

interface TableProps<Row> {
  /** Maps column titles to CSS grid widths. The title "Actions" is visible only to screen readers. */
  readonly columns: Readonly<Record<string, string>>;
  readonly rows: readonly Row[];
  /** Renders a keyed `tr`. */
  readonly renderRow: (row: Row) => ReactNode;
  /** Shown instead of the table when there are no rows. */
  readonly empty: ReactNode;
}

export function Table<Row>({ columns, rows, renderRow, empty }: TableProps<Row>): ReactNode {
  if (rows.length === 0)
    return isValidElement(empty) && empty.type === EmptyState ? empty : <div className="empty">{empty}</div>;
  // A phone has no room for the header row, so the stylesheet shows each column's title next to its cells.
  const titles = Object.keys(columns).map((title, at) => [`--title-${at + 1}`, JSON.stringify(title)]);
  const style: CSSProperties = Object.fromEntries([["--columns", Object.values(columns).join(" ")], ...titles]);
  return (
    <table className="labeled" style={style}>
      <thead>
        <tr>
          {Object.keys(columns).map((title) => (
            <th key={title} scope="col">
              {title === "Actions" ? <span className="hidden">{title}</span> : title}
            </th>
          ))}
        </tr>
      </thead>
      {splitIntoSections(rows).map((part) => (
        <TableSection key={part.before} {...part} renderRow={renderRow} />
      ))}
    </table>
  );
}
