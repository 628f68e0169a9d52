import { parseStoredDescription } from "../../../model/parse/node-message.ts";
import type { RowMigration } from "./migration.ts";

/** The first builds stored descriptions without validation, and later versions added capability flags. */
export const nodeMigration: RowMigration = {
  node(node) {
    if (node.description === undefined) return node;
    const fields = Object.entries(node.description ?? {}).filter(([name, value]) => isValid({ [name]: value }));
    return { ...node, description: parseStoredDescription(Object.fromEntries(fields)) };
  },
};

function isValid(description: object): boolean {
  try {
    parseStoredDescription(description);
    return true;
  } catch {
    return false;
  }
}
