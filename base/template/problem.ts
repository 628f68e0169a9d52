/**
 * An error in a template. The caller adds the template's location. The message never contains the template text, which
 * may be a secret.
 */
export class TemplateError extends Error {
  override readonly name = "TemplateError";
}
