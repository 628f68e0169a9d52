import { decodeText, toBase64 } from "../../../../client/text/encoding.ts";
import { type Draft, emptyDraft } from "./draft.ts";

const maxFileBytes = 2 ** 20;

export interface Drop {
  readonly draft: Draft;
  /** The name of the dropped compose file, if it replaces another text. The user must confirm that. */
  readonly replacement?: string | undefined;
}

/** Classifies dropped files as the compose file, or as files that it uses. */
export async function addDroppedFiles(draft: Draft, dropped: readonly File[]): Promise<Drop> {
  const oversizedFile = dropped.find(({ size }) => size > maxFileBytes);
  if (oversizedFile !== undefined) throw new Error(`${oversizedFile.name} exceeds the 1 MiB limit for stack files.`);
  const all = await Promise.all(
    dropped.map(async (file) => ({ name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) })),
  );
  // The other files may be binary, such as a keystore.
  const texts = all
    .filter(({ name }) => /\.ya?ml$|compose/i.test(name))
    .map(({ name, bytes }) => ({ name, text: decodeText(bytes, name) }));
  const mentions = (text: string, name: string): boolean => text.replace(/#.*/g, "").includes(name);
  // A file with services is not the main file if another file includes, extends or mounts it. If a file mentions its
  // own name, the editor may have an earlier version of that file.
  const isReferenced = ({ name, text }: (typeof texts)[number]): boolean =>
    texts.some((other) => other.name !== name && mentions(other.text, name)) ||
    (mentions(draft.text, name) && !mentions(text, name));
  const [main, second] = texts.filter((file) => /^(?:services|include):/m.test(file.text) && !isReferenced(file));
  const isReplacement = main !== undefined && draft.text.trim() !== "" && draft.text !== main.text;
  if (second !== undefined || (isReplacement && /\.override\./i.test(main.name)))
    throw new Error("Only one compose file is supported. Merge the files first with 'skein stack config'.");
  const base = isReplacement && isOtherStack(draft, main.text) ? emptyDraft : draft;
  const added = all.flatMap(({ name, bytes }) => (name === main?.name ? [] : [[name, toBase64(bytes)] as const]));
  return {
    draft: { ...base, files: [...new Map([...base.files, ...added])], text: main?.text ?? base.text },
    replacement: isReplacement ? main.name : undefined,
  };
}

/** The variables, secrets and options of one stack must not carry over to the file of another stack. */
function isOtherStack({ stack, text }: Draft, replacement: string): boolean {
  const [before, after] = [text, replacement].map((each) => /^name:[ \t]*["']?([^\s"']+)/m.exec(each)?.[1]);
  return after !== undefined && after !== before && after !== stack;
}
