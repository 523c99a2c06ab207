/** True for the names of the files that macOS adds to directories: Finder's view settings and AppleDouble files. */
export function isFinderFile(name: string): boolean {
  return name === '.DS_Store' || name.startsWith('._');
}
