/** A compiled file, as the bundler imports it `with { type: 'bytes' }`. */
declare module '*.wasm' {
  const bytes: Uint8Array<ArrayBuffer>
  // biome-ignore lint/style/noDefaultExport: the bundler chooses this form.
  export default bytes
}
