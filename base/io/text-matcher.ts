const escapeByte = 0x1b;
// biome-ignore lint/suspicious/noControlCharactersInRegex: Color codes start with the escape character.
const colorCodes = /\x1b\[[\d;:]*[mK]/g;

/** Returns a function that checks whether UTF-8 bytes contain the text, with or without their color codes. */
export function createTextMatcher(search: {
  readonly text: string;
  readonly ignoresCase: boolean;
}): (bytes: Uint8Array) => boolean {
  const [exact, lowercase] = [Buffer.from(search.text), search.text.toLowerCase()];
  const contains = (line: Buffer): boolean =>
    search.ignoresCase ? line.toString().toLowerCase().includes(lowercase) : line.includes(exact);
  return (bytes) => {
    const line = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    if (contains(line)) return true;
    return line.includes(escapeByte) && contains(Buffer.from(line.toString().replace(colorCodes, "")));
  };
}
