import { ShoalError } from '../../../../common/pure/errors.ts';
import type { ComposeHost } from '../../../compose/load/sources.ts';
import { readFailure, readVariable } from '../../../platform/input.ts';

const fs = process.getBuiltinModule('node:fs');

/** This process's files and variables, for the Compose loader. */
export function composeHost(): ComposeHost {
  // A command reads its project several times, but a pipe has its content only once.
  const files = new Map<string, Uint8Array>();
  const readOnce: ComposeHost['read'] = (path, bytesMax) =>
    files.getOrInsertComputed(path, () => read(path, bytesMax));
  return { directory: workingDirectory(), variable: readVariable, isFile, read: readOnce };
}

/** Undefined if the working directory has been deleted. */
export function folderHost(): ComposeHost | undefined {
  try {
    return composeHost();
  } catch (error) {
    if ((error as { code?: unknown }).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Like Compose, prefers the shell's path, because the name of a linked directory names the project. */
function workingDirectory(): string {
  const real = process.cwd();
  const logical = process.env['PWD'] ?? '';
  const isSame =
    logical.startsWith('/') && fs.existsSync(logical) && fs.realpathSync(logical) === real;
  return isSame ? logical : real;
}

function isFile(path: string): boolean {
  return fs.existsSync(path) && !fs.statSync(path).isDirectory();
}

function read(path: string, bytesMax: number): Uint8Array {
  const buffer = Buffer.allocUnsafe(bytesMax);
  let length = 0;
  let file: number | undefined;
  try {
    if (path !== '-') file = fs.openSync(path, 'r');
    for (let count = -1; count !== 0 && length < bytesMax; length += count)
      count = fs.readSync(file ?? 0, buffer, length, bytesMax - length, null);
    return buffer.subarray(0, length);
  } catch (error) {
    throw new ShoalError('invalidArgument', readFailure(error));
  } finally {
    if (file !== undefined) fs.closeSync(file);
  }
}
