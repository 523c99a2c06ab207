import { readdirSync, readFileSync } from 'node:fs';

/** The kernel reports CPU time in hundredths of a second. */
const tickMs = 10;

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  /** Includes the children that have ended. */
  readonly cpuMs: number;
}

/** A snapshot of this machine's processes. */
export class ProcessTree {
  readonly #processes = readdirSync('/proc').flatMap(processAt);

  /** The process `pid` and its descendants, without those that `isApart` and their descendants. */
  family(pid: number, isApart: (process: Process) => boolean = () => false): readonly Process[] {
    const children = this.#processes.filter((one) => one.parent === pid && !isApart(one));
    return [
      ...this.#processes.filter((one) => one.pid === pid),
      ...children.flatMap((child) => this.family(child.pid, isApart)),
    ];
  }
}

/** A process's proportional (`Pss`), resident (`Rss`) or anonymous memory in MB; 0 if it has ended. */
export function megabytes(pid: number, field: 'Pss' | 'Rss' | 'Anonymous'): number {
  const text = readProc(`${String(pid)}/smaps_rollup`);
  return Number(new RegExp(`^${field}: +(\\d+) kB`, 'm').exec(text)?.[1] ?? 0) / 1024;
}

function processAt(entry: string): Process[] {
  const text = /^\d+$/.test(entry) ? readProc(`${entry}/stat`) : '';
  if (text === '') return [];
  const nameEnd = text.lastIndexOf(')');
  const fields = text
    .slice(nameEnd + 2)
    .split(' ')
    .map(Number);
  const ticks = fields.slice(11, 15).reduce((sum, value) => sum + value, 0);
  const name = text.slice(text.indexOf('(') + 1, nameEnd);
  return [{ pid: Number(entry), parent: fields[1], name, cpuMs: ticks * tickMs }];
}

function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8');
  } catch {
    return '';
  }
}
