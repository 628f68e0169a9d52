/** Returns the size of a soak test: `full` if the environment variable SOAK is "full", otherwise the small `sample`. */
export function soakSize<Size>(sizes: { readonly sample: Size; readonly full: Size }): Size {
  return process.env["SOAK"] === "full" ? sizes.full : sizes.sample;
}
