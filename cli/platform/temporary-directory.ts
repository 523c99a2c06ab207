/** Makes a private directory, which disposal removes. */
export function temporaryDirectory(
  prefix: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  const parent = process.getBuiltinModule('node:os').tmpdir();
  const path = process.getBuiltinModule('node:path').resolve(parent, prefix);
  return process.getBuiltinModule('node:fs/promises').mkdtempDisposable(path);
}
