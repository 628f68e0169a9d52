/**
 * Matches control characters (C0, DEL, C1) and characters that change the text direction. If printed to a terminal,
 * these characters could alter other text on the screen.
 */
const unprintablePattern = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

/**
 * Makes a string safe to print as one line. Line breaks and tabs become spaces, and other control characters become
 * "\uFFFD".
 */
export function toPrintable(text: string): string {
  return text.replace(unprintablePattern, (character) => (/\s/.test(character) ? " " : "\uFFFD"));
}
