import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';

import type { TaskSockets } from '../ports/task-sockets.ts';
import { parseListeners } from '../pure/net/listeners.ts';
import { readKernelFile } from './host-gauges.ts';
import { statusOf } from './http-probe.ts';

const connectMs = 1000;

export const taskSockets: TaskSockets = {
  statusOf,

  async listeners(pid) {
    const read = (name: string): Promise<string> =>
      readFile(`/proc/${pid}/net/${name}`, 'latin1').catch(() => '');
    // Each read takes milliseconds, because the kernel walks the connection table of the whole host.
    const hasIpv6 = !readKernelFile(`/proc/${pid}/net/sockstat6`).startsWith('TCP6: inuse 0\n');
    return parseListeners((await read('tcp')) + (hasIpv6 ? await read('tcp6') : ''));
  },

  activity(pid) {
    const text = ['snmp', 'sockstat', 'sockstat6']
      .map((name) => readKernelFile(`/proc/${pid}/net/${name}`))
      .join('');
    return text.match(/^(?:Tcp: \d.*|TCP6?: inuse \d+)/gm)?.join() ?? '';
  },

  accepts(host, port) {
    return new Promise((resolve) => {
      const socket = connect({ host, port, timeout: connectMs });
      const end = (isOpen: boolean) => (): void => {
        socket.destroy();
        resolve(isOpen);
      };
      socket.on('connect', end(true)).on('error', end(false)).on('timeout', end(false));
    });
  },
};
