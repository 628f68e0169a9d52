import type { ReactNode } from "react";

/** A list of labeled values, one on each row. Rows whose value is undefined are omitted. */
export function Properties({ rows }: { readonly rows: Readonly<Record<string, ReactNode>> }): ReactNode {
  return (
    <dl className="summary-properties">
      {Object.entries(rows)
        .filter(([, value]) => value !== undefined)
        .map(([title, value]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function MutedText({ children = "None" }: { readonly children?: string }): ReactNode {
  return <span className="soft">{children}</span>;
}

interface ItemsProps {
  readonly items: readonly ReactNode[];
  readonly empty?: string;
  /** Lets short items share a line. */
  readonly isInline?: boolean;
}

export function Items({ items, empty = "None", isInline = false }: ItemsProps): ReactNode {
  if (items.length === 0) return <MutedText>{empty}</MutedText>;
  return (
    <ul className={isInline ? "inline" : undefined}>
      {items.map((item, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: The items have no state and no unique name.
        <li key={index}>{item}</li>
      ))}
    </ul>
  );
}
