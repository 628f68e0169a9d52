import type { ReactNode } from "react";
import { quoteShellArgument } from "../format.ts";
import { RepeatableRows, TextField } from "../ui/form.tsx";
import "./resource.css";

type Labels = Readonly<Record<string, string>>;

export interface LabelRow {
  readonly key: string;
  readonly value: string;
}

interface LabelFieldsProps {
  readonly hint?: string;
  readonly rows: readonly LabelRow[];
  readonly set: (rows: readonly LabelRow[]) => void;
  /** Label keys that are set by other fields of the form, mapped to the titles of those fields. */
  readonly reserved?: Labels;
}

export function LabelFields({ hint, rows, set, reserved = {} }: LabelFieldsProps): ReactNode {
  const getKeyError = ({ key: typed, value }: LabelRow, index: number): string => {
    const key = typed.trim();
    if (key === "") return value === "" ? "" : "Enter a key.";
    if (key.includes("=")) return 'A key cannot contain "=".';
    if (Object.hasOwn(reserved, key)) return `Use the ${reserved[key]} field to set this label.`;
    return rows.findIndex((row) => row.key.trim() === key) < index ? "Another label has this key." : "";
  };
  return (
    <RepeatableRows
      label="Labels"
      noun="label"
      {...{ hint, rows, set }}
      newRow={{ key: "", value: "" }}
      renderRow={(row, update, index) => (
        <>
          <TextField
            isLabelHidden
            label="Key"
            placeholder="key"
            value={row.key}
            set={(key) => update({ key })}
            error={getKeyError(row, index)}
          />
          <TextField
            isLabelHidden
            label="Value"
            rejects={row.key.trim() === "" ? undefined : { test: (error) => isAboutLabel(error, row.key.trim()) }}
            placeholder="value"
            value={row.value}
            set={(value) => update({ value })}
          />
        </>
      )}
    />
  );
}

function isAboutLabel(error: string, key: string): boolean {
  return [":", "=", " "].some((end) => error.toLowerCase().includes(`label ${key.toLowerCase()}${end}`));
}

/** Converts the rows to labels, and skips the rows that were left empty. */
export function toLabels(rows: readonly LabelRow[]): Labels {
  return Object.fromEntries(rows.map(({ key, value }) => [key.trim(), value]).filter(([key]) => key !== ""));
}

export function formatLabelFlags(labels: Labels, flag = "--label"): readonly string[] {
  return Object.entries(labels).map(([key, value]) => `${flag} ${quoteShellArgument(`${key}=${value}`)}`);
}

export function LabelList({ labels }: { readonly labels: Labels }): ReactNode {
  const entries = Object.entries(labels);
  if (entries.length === 0) return <span className="soft">none</span>;
  return (
    <ul className="label-list">
      {entries.map(([key, value]) => (
        <li key={key}>{value === "" ? key : `${key}=${value}`}</li>
      ))}
    </ul>
  );
}

/** Omits the labels and options that are shown elsewhere on the page, or that are internal to Skein. */
export function omitAutomaticLabels(labels: Labels): Labels {
  const isAutomatic = /\.(?:stack\.namespace|vxlanid_list)$|^(?:skein\.(?:stack|version-of)|encrypted)$/;
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !isAutomatic.test(key)));
}
