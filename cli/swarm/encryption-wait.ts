import { CliError } from "../../client/error.ts";
import { waitFor } from "../../client/wait.ts";
import type { EncryptionStatus } from "../../model/network/encryption.ts";
import type { Context } from "../command.ts";

const timeoutMs = 60_000;

/** Waits until `--encrypt` has taken effect on all nodes, and prints the outcome. Throws if it has not. */
export async function waitForEncryption(context: Context): Promise<void> {
  const { State, WaitingFor } = await waitFor<EncryptionStatus>(
    context,
    async (timer) => {
      const status = await context.api.get("/skein/v1/encryption");
      const isOver = status.State === "on" || status.State === "off" || timer.getElapsedMs() >= timeoutMs;
      return isOver ? { done: { result: status }, lines: [] } : { lines: ["Waiting for the nodes to switch"] };
    },
    { interruptHint: "The nodes still switch as soon as they can." },
  );
  if (State === "enabling" || State === "disabling") {
    const summary =
      State === "enabling" ? "traffic between the nodes is not encrypted yet" : "encryption is not off yet";
    const reasons = WaitingFor.slice(0, 10).map((reason) => `\n  ${reason}`);
    throw new CliError(
      `${summary}. The setting is saved, and the nodes switch automatically once this is fixed:${reasons.join("")}`,
    );
  }
  context.terminal.print(
    State === "on"
      ? "The routing mesh and all overlay networks are encrypted.\n"
      : "Traffic between the nodes is unencrypted, except on networks with the `encrypted` option.\n",
  );
}
