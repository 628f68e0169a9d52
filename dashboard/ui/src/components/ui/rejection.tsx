import { createContext, type ReactNode, type RefObject, use, useId, useLayoutEffect, useState } from "react";
import { toSentence } from "../../data/error-text.ts";
import { scrollIntoView } from "./scroll.ts";

/* Shows the managers' rejection of a form next to the field that it is about. */

interface Rejection {
  readonly message: string;
  /** The IDs of the fields that match the message. The first field shows it. */
  readonly fields: readonly string[];
  readonly setFields: (update: (fields: readonly string[]) => readonly string[]) => void;
}

const RejectionContext = createContext<Rejection>({ message: "", fields: [], setFields: () => undefined });

export function RejectionProvider(props: { readonly message: string; readonly children: ReactNode }): ReactNode {
  const [fields, setFields] = useState<readonly string[]>([]);
  return <RejectionContext value={{ message: props.message, fields, setFields }}>{props.children}</RejectionContext>;
}

/** Shows the form's error if it is about none of the fields. */
export function FormError(): ReactNode {
  const { message, fields } = use(RejectionContext);
  if (message === "" || fields.length > 0) return undefined;
  return (
    <p className="said error" role="alert" ref={scrollIntoView}>
      {message}
    </p>
  );
}

/** Returns the form's error if it matches `pattern`, until `dismiss` is called, and moves the focus to the control. */
export function useFieldRejection(
  pattern: Pick<RegExp, "test"> | undefined,
  control: RefObject<HTMLElement | null>,
): { readonly rejection: string; readonly dismiss: () => void } {
  const { message, fields, setFields } = use(RejectionContext);
  const id = useId();
  const [isDismissed, setDismissed] = useState(false);
  const isMatch = message !== "" && pattern?.test(message) === true;
  useLayoutEffect(() => {
    if (!isMatch) return;
    setDismissed(false);
    setFields((before) => [...before, id]);
    return () => setFields((before) => before.filter((other) => other !== id));
  }, [isMatch, id, setFields]);
  const isShown = isMatch && fields[0] === id;
  useLayoutEffect(() => {
    if (!isShown) return;
    control.current?.closest("details")?.setAttribute("open", "");
    control.current?.focus();
  }, [isShown, control]);
  // The field's own label replaces the API's name for it.
  const text = toSentence(message.replace(/^(?:Label skein\.[\w.-]+|[A-Z][\w.]*): /, ""));
  return { rejection: isShown && !isDismissed ? text : "", dismiss: () => setDismissed(true) };
}
