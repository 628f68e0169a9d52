const levels = ["debug", "info", "warn", "error", "fatal", "none"] as const;

type Level = (typeof levels)[number];

/** Collects the output of one command. At level `none`, only errors are kept. */
export class Output {
  level: Level = "debug";
  #lines: string[] = [];
  #indent = "";

  print(...lines: readonly string[]): void {
    if (this.level !== "none") this.#lines.push(...lines.map((line) => `${this.#indent}${line}`));
  }

  /** Prints an error without indentation, regardless of the output level. */
  fail(message: string): void {
    this.#lines.push(message);
  }

  indented(print: () => void): void {
    const before = this.#indent;
    this.#indent += "  ";
    try {
      print();
    } finally {
      this.#indent = before;
    }
  }

  take(): readonly string[] {
    const lines = this.#lines.length === 0 ? ["ok"] : this.#lines;
    this.#lines = [];
    return lines;
  }
}

/** Parses a level name, ignoring case. Returns undefined for an unknown name. */
export function parseLevel(word: string): Level | undefined {
  return levels.find((level) => level === word.toLowerCase());
}

export const levelNames = levels.map((level) => level.toUpperCase()).join(" ");
