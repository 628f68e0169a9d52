import { type ReactNode, useId } from "react";
import "./resource.css";

interface ChoiceProps<Value extends string> {
  readonly label: string;
  /** Maps each value to its label. */
  readonly options: Readonly<Record<Value, string>>;
  readonly value: Value;
  readonly set: (value: Value) => void;
}

/** A group of radio buttons that looks like a segmented control. */
export function Choice<Value extends string>({ label, options, value, set }: ChoiceProps<Value>): ReactNode {
  const name = useId();
  // The cast is safe, because the record has exactly these keys.
  const values = Object.keys(options) as Value[];
  return (
    <fieldset className="choice">
      <legend>{label}</legend>
      <div>
        {values.map((option) => (
          <label key={option}>
            <input type="radio" name={name} checked={option === value} onChange={() => set(option)} />
            {options[option]}
          </label>
        ))}
      </div>
    </fieldset>
  );
}
