const fs = process.getBuiltinModule('node:fs/promises');

/** Makes a private directory, which disposal removes. Node.js 22 has no function for that. */
export async function temporaryDirectory(
  prefix: string,
): Promise<AsyncDisposable & { readonly path: string }> {
  const parent = process.getBuiltinModule('node:os').tmpdir();
  const path = await fs.mkdtemp(process.getBuiltinModule('node:path').resolve(parent, prefix));
  return { path, [Symbol.asyncDispose]: () => fs.rm(path, { recursive: true, force: true }) };
}
