import type { ReactNode } from "react";
import { Callout } from "../components/resource/callout.tsx";
import { Dialog } from "../components/ui/dialog.tsx";
import { toSentence } from "../data/error-text.ts";
import { useLossPrompt } from "../data/gate.ts";

/** Asks before any write of the dashboard causes a loss. It is the equivalent of the CLI's prompt. */
export function LossDialog(): ReactNode {
  const prompt = useLossPrompt();
  if (prompt === undefined) return undefined;
  const { losses, respond } = prompt;
  const subject = losses.length === 1 ? "this loss" : `these ${losses.length} losses`;
  return (
    <Dialog title={`Accept ${subject}?`} description="Nothing has been changed yet." onClose={() => respond(false)}>
      {losses.map(({ Message }) => (
        <Callout key={Message} level="blocked">
          {toSentence(Message)}
        </Callout>
      ))}
      <menu>
        <button type="button" onClick={() => respond(false)}>
          Cancel
        </button>
        <button type="button" className="primary danger" onClick={() => respond(true)}>
          Accept and continue
        </button>
      </menu>
    </Dialog>
  );
}
