import { type RefObject, useEffect, useRef, useState } from "react";
import { ApiResponseError } from "../../data/api.ts";

export interface FieldRejection {
  /** Must be attached to the field. */
  readonly ref: RefObject<HTMLInputElement | null>;
  /** Returns the managers' error for as long as the field has the rejected value. */
  readonly getError: (value: string) => string;
  /**
   * If the error is about this field, shows it next to the field and throws a short summary for the dialog to display.
   */
  readonly capture: (error: unknown, value: string) => void;
}

/** Shows an API error next to a form field if the error matches `pattern`. */
export function useRejection(fieldName: string, pattern: RegExp): FieldRejection {
  const ref = useRef<HTMLInputElement>(null);
  const [rejected, setRejected] = useState<{ readonly value: string; readonly message: string }>();
  useEffect(() => {
    if (rejected !== undefined) ref.current?.reportValidity();
  }, [rejected]);
  return {
    ref,
    getError: (value) => (rejected?.value === value ? rejected.message : ""),
    capture: (error, value) => {
      if (!(error instanceof ApiResponseError) || !pattern.test(error.message)) return;
      setRejected({ value, message: error.message.replace(/^rpc error: code = \w+ desc = /, "") });
      throw new Error(`Nothing was created. Correct the ${fieldName} and try again.`);
    },
  };
}
