import { Eye, EyeOff } from "lucide-react";
import { type ReactNode, useState } from "react";
import { CopyButton } from "../common.tsx";
import "./resource.css";

interface HiddenTextProps {
  /** The name of the sensitive part, for the button label: "token" gives "Show token". */
  readonly noun: string;
  readonly before?: string;
  readonly secret: string;
  readonly after?: string;
}

/**
 * Shows text with a sensitive part that is not rendered until the user reveals it. Copying always copies the full text.
 */
export function HiddenText({ noun, before = "", secret, after = "" }: HiddenTextProps): ReactNode {
  const [revealed, setRevealed] = useState<string>();
  const isShown = revealed === secret;
  return (
    <span className="hidden-text">
      <code>{`${before}${isShown ? secret : "••••••••••••"}${after}`}</code>
      <button
        type="button"
        className="quiet icon small"
        aria-label={`Show ${noun}`}
        aria-pressed={isShown}
        onClick={() => setRevealed(isShown ? undefined : secret)}
      >
        {isShown ? <EyeOff /> : <Eye />}
      </button>
      <CopyButton text={`${before}${secret}${after}`} label="Copy" />
    </span>
  );
}
