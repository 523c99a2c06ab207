import { unlessThrown } from '../../common/pure/errors.ts';
import { textAt } from '../render/json-fields.ts';

const fs = process.getBuiltinModule('node:fs');

/**
 * Takes a lock, which is a symbolic link to the process id. The lock of a process that has ended is taken over.
 * @returns the function that releases it, or undefined while it is held
 * @throws the error of a directory that cannot hold the link
 */
export function tryLock(path: string): (() => void) | undefined {
  const release = (): void => {
    try {
      fs.unlinkSync(path);
    } catch {
      // Another process has removed it.
    }
  };
  const holder = holderOf(path);
  // The holder may have released the lock just before it ended.
  if (holder !== undefined && !isRunning(holder) && holderOf(path) === holder) release();
  try {
    fs.symlinkSync(String(process.pid), path);
    return release;
  } catch (error) {
    if (textAt(error, 'code') === 'EEXIST') return undefined;
    throw error;
  }
}

function holderOf(path: string): number | undefined {
  return unlessThrown(() => Number(fs.readlinkSync(path)));
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return textAt(error, 'code') === 'EPERM';
  }
}
