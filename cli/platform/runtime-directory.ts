const fs = process.getBuiltinModule('node:fs');

/** A short directory for temporary files. macOS limits a socket's path to 104 bytes, of which ssh needs 17, and ssh expands `%`. */
export function shortTemporaryDirectory(): string {
  const base = process.getBuiltinModule('node:os').tmpdir();
  return /^\/[\w/.-]{1,49}$/.test(base) ? base : '/tmp';
}

/** The user's private directory for what one command leaves to the next. Undefined if it cannot be made, or is not private. */
export function runtimeDirectory(): string | undefined {
  const uid = process.getuid?.();
  const path = `${shortTemporaryDirectory()}/shoal-${uid}`;
  try {
    fs.mkdirSync(path, { recursive: true, mode: 0o700 });
    const stats = fs.lstatSync(path);
    const isPrivate = stats.isDirectory() && stats.uid === uid && (stats.mode & 0o777) === 0o700;
    return isPrivate ? path : undefined;
  } catch {
    return undefined;
  }
}

/** A file name of 16 characters that stands for the values. */
export function shortName(values: readonly (string | undefined)[]): string {
  const hash = process.getBuiltinModule('node:crypto').createHash('sha256');
  return hash.update(JSON.stringify(values)).digest('hex').slice(0, 16);
}
