import { setPriority } from 'node:os';

/** The nice value that system services commonly use. */
const preferredNice = -10;
/** On Linux, `setpriority` with pid 0 applies to the calling thread only. */
const thisThread = 0;

/** Raises the scheduling priority of the calling thread. Does nothing on systems other than Linux, or without `CAP_SYS_NICE`. */
export function preferThisThread(): void {
  if (process.platform !== 'linux') return;
  try {
    setPriority(thisThread, preferredNice);
  } catch {
    // Not permitted: the thread keeps its normal priority.
  }
}
