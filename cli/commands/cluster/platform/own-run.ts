import { unlessThrown } from '../../../../common/pure/errors.ts';
import { textAt } from '../../../render/json-fields.ts';
import type { OwnRun } from '../ports.ts';

const crypto = process.getBuiltinModule('node:crypto');
const fs = process.getBuiltinModule('node:fs');
const os = process.getBuiltinModule('node:os');

/** Describes this process. Its id is `MACHINE/PID/RANDOM`. */
export function ownRun(): OwnRun {
  const machine = crypto.hash('sha256', machineFacts().join()).slice(0, 16);
  return {
    id: `${machine}/${process.pid}/${crypto.randomUUID()}`,
    user: `${orEmpty(() => `${os.userInfo().username}@`)}${os.hostname()} (process ${process.pid})`,
    hasEnded: (id) => {
      const [where, pid] = id.split('/');
      return where === machine && isGone(Number(pid));
    },
  };
}

/** What processes share if their pids are comparable. Two laptops may have one host name, and two containers one kernel. */
function machineFacts(): readonly string[] {
  const addresses = (): string => JSON.stringify(os.networkInterfaces());
  return [
    os.hostname(),
    orEmpty(() => fs.readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')) || orEmpty(addresses),
    orEmpty(() => fs.readlinkSync('/proc/self/ns/pid')),
  ];
}

function orEmpty(read: () => string): string {
  return unlessThrown(read) ?? '';
}

function isGone(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return textAt(error, 'code') === 'ESRCH';
  }
}
