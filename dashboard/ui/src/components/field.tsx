import type { InputHTMLAttributes, ReactNode } from "react";

interface FieldProps<Value> {
  readonly label: string;
  readonly value: Value;
  readonly set: (value: Value) => void;
}

export function Field({ label, set, ...input }: FieldProps<string> & InputHTMLAttributes<HTMLInputElement>): ReactNode {
  return (
    <label className="field">
      <span>{label}</span>
      <input
        autoComplete="off"
        autoCapitalize="off"
        spellCheck={false}
        {...input}
        onChange={({ target }) => set(target.value)}
      />
    </label>
  );
}

export function Checkbox({ label, value, set }: FieldProps<boolean>): ReactNode {
  return (
    <label className="check">
      <input type="checkbox" checked={value} onChange={({ target }) => set(target.checked)} /> {label}
    </label>
  );
}
