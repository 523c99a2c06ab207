import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';

import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import type { UdpHost } from '../port.ts';

/** The real UDP stack. */
export const udpHost: UdpHost = {
  // Use one socket per target: datagrams that wait for an unresponsive neighbour would fill a
  // shared send buffer.
  async send({ source, address, port }, datagrams, signal) {
    const socket = createSocket('udp4');
    try {
      socket.bind(source === undefined ? {} : { address: source });
      await once(socket, 'listening', { signal });
      socket.on('error', () => undefined);
      const sent = datagrams.map(
        (datagram) =>
          new Promise((resolve) => {
            socket.send(datagram, port, address, resolve);
          }),
      );
      await awaitSignal(Promise.all(sent), signal);
    } catch (cause) {
      signal.throwIfAborted();
      throw new ShoalError('unavailable', `probes cannot be sent: ${String(cause)}`, { cause });
    } finally {
      socket.close();
    }
  },

  // Check without binding the port, which could make the node's own VXLAN device fail.
  async isBound(port) {
    const tables = ['/proc/net/udp', '/proc/net/udp6'].map((path) =>
      readFile(path, 'utf8').catch(() => ''),
    );
    const hex = port.toString(16).toUpperCase().padStart(4, '0');
    const row = new RegExp(String.raw`^\s*\d+: [\dA-F]+:${hex} `, 'm');
    return (await Promise.all(tables)).some((table) => row.test(table));
  },
};
