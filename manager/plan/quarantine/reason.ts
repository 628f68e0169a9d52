/** Returns the message if it is a quarantine reason. The text "is set aside: " is stored, so it must not change. */
export function getQuarantineReason(text: string | undefined): string | undefined {
  return typeof text === "string" && /^(node|service) .* is set aside: /.test(text) ? text : undefined;
}
