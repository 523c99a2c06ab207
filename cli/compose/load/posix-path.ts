import { normalize } from 'node:path/posix';

/** Removes `.`, `..` and surplus slashes, also a final one. */
export function cleanPath(path: string): string {
  return normalize(path).replace(/(?<=.)\/$/s, '');
}

/** Unlike `resolve` of `node:path`, this never reads the working directory. */
export function resolvePath(directory: string, path: string): string {
  return cleanPath(path.startsWith('/') ? path : `${directory}/${path}`);
}
