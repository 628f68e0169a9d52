const folder = "/usr/share/common-licenses";

/** Licenses whose text is on every Debian system, so the package only has to refer to them. */
const common = [
  { name: "Apache-2.0", text: /^[ \t]*Apache License\s+Version 2\.0[\s\S]*?END OF TERMS AND CONDITIONS$/gm },
  { name: "GPL-2", text: /^[ \t]*GNU GENERAL PUBLIC LICENSE\s+Version 2,[\s\S]*?POSSIBILITY OF SUCH DAMAGES\.$/gm },
];

/** Returns the content of Debian's copyright file. `thirdParty` holds the licenses of bundled software. */
export function copyrightFile(thirdParty: readonly string[]): string {
  const parts = [ours, ...thirdParty.map((text) => common.reduce(referring, text.replaceAll("\r", "")).trim())];
  return `${parts.join(`\n\n${"=".repeat(80)}\n\n`)}\n`;
}

function referring(whole: string, { name, text }: (typeof common)[number]): string {
  return whole.replace(text, `The full text of this license is in ${folder}/${name}`);
}

const ours = `Skein: Docker Swarm mode, rebuilt.

Copyright 2026 The Skein authors

Licensed under the Apache License, Version 2.0. On Debian systems its text is in
${folder}/Apache-2.0.

The licenses of the bundled npm packages and of Node.js follow.`;
