const directory = "/usr/share/common-licenses";

/** Every Debian system has the text of these licenses, so the package can refer to the text instead of including it. */
const commonLicenses = [
  { name: "Apache-2.0", text: /^[ \t]*Apache License\s+Version 2\.0[\s\S]*?END OF TERMS AND CONDITIONS$/gm },
  { name: "GPL-2", text: /^[ \t]*GNU GENERAL PUBLIC LICENSE\s+Version 2,[\s\S]*?POSSIBILITY OF SUCH DAMAGES\.$/gm },
];

/** Returns the content of Debian's copyright file. `thirdParty` holds the licenses of bundled software. */
export function formatCopyrightFile(thirdParty: readonly string[]): string {
  const parts = [
    skeinCopyright,
    ...thirdParty.map((text) => commonLicenses.reduce(replaceWithReference, text.replaceAll("\r", "")).trim()),
  ];
  return `${parts.join(`\n\n${"=".repeat(80)}\n\n`)}\n`;
}

function replaceWithReference(licenseText: string, { name, text }: (typeof commonLicenses)[number]): string {
  return licenseText.replace(text, `The full text of this license is in ${directory}/${name}`);
}

const skeinCopyright = `Skein: Docker Swarm mode, rebuilt.

Copyright 2026 The Skein authors

Licensed under the Apache License, Version 2.0. On Debian systems its text is in
${directory}/Apache-2.0.

The licenses of the bundled npm packages and of Node.js follow.`;
