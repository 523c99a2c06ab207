import { readdir, readFile, readlink } from 'node:fs/promises';

import type { HostSocket, HostSockets } from '../ports/host-sockets.ts';

/** Programs open their listeners early, so those have low descriptors. */
const descriptorsMax = 1024;
const processesMax = 256;
/** The port and the inode of a row in the state LISTEN, or CLOSE for UDP. */
const rows = {
  tcp: /^ *\d+: \w+:(\w+) \S+ 0A(?: +\S+){5} +(\d+)/gm,
  udp: /^ *\d+: \w+:(\w+) \S+ 07(?: +\S+){5} +(\d+)/gm,
};

// A process may end at any time, and a host may lack IPv6.
const read = (path: string): Promise<string> => readFile(path, 'latin1').catch(() => '');
const entries = (path: string): Promise<string[]> => readdir(path).catch(() => []);

export const hostSockets: HostSockets = {
  async list() {
    const sockets: HostSocket[] = [];
    for (const protocol of ['tcp', 'udp'] as const) {
      const table = (await read(`/proc/net/${protocol}`)) + (await read(`/proc/net/${protocol}6`));
      for (const [, port = '', inode = ''] of table.matchAll(rows[protocol]))
        sockets.push({ protocol, port: Number.parseInt(port, 16), inode });
    }
    return sockets;
  },

  async inodesOf(pid) {
    const inodes = new Set<string>();
    const family = new Set([String(pid)]);
    for (const member of family.values().take(processesMax)) {
      for (const descriptor of await entries(`/proc/${member}/fd`)) {
        if (Number(descriptor) >= descriptorsMax) continue;
        const target = await readlink(`/proc/${member}/fd/${descriptor}`).catch(() => '');
        if (target.startsWith('socket:[')) inodes.add(target.slice('socket:['.length, -1));
      }
      for (const thread of await entries(`/proc/${member}/task`)) {
        const children = await read(`/proc/${member}/task/${thread}/children`);
        for (const child of children.match(/\d+/g) ?? []) family.add(child);
      }
    }
    return inodes;
  },
};
