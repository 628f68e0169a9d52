/**
 * Returns the size of a soak test. The size is `sizes.full` if the environment variable SOAK is "full", and the smaller
 * `sizes.sample` otherwise.
 */
export function soakSize<Size>(sizes: { readonly sample: Size; readonly full: Size }): Size {
  return process.env["SOAK"] === "full" ? sizes.full : sizes.sample;
}
