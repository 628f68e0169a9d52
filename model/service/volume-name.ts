/** Expands a leading `{{.Service.Name}}`, which decides the stack of a volume. Its value is the same for all tasks. */
export function expandServiceName(source: string, serviceName: string): string {
  return source.replace(/^\{\{ *\.Service\.Name *\}\}/, () => serviceName);
}
