import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';

import type { TaskSockets } from '../ports/task-sockets.ts';
import { parseListeners } from '../pure/listeners.ts';

const connectMs = 1000;

export const taskSockets: TaskSockets = {
  async listeners(pid) {
    const read = (name: string): Promise<string> =>
      readFile(`/proc/${pid}/net/${name}`, 'latin1').catch(() => '');
    return parseListeners((await read('tcp')) + (await read('tcp6')));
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
