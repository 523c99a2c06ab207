import { once } from 'node:events';
import * as net from 'node:net';

import { socketStream } from '../../../../common/platform/socket-stream.ts';
import type { ByteStream } from '../../../../common/ports/streams.ts';
import { CliError } from '../../context.ts';
import type { LoopbackListener } from '../port-forward.ts';
import { textAt } from '../../../render/json-fields.ts';

/** Listens on 127.0.0.1, and on ::1 if the machine has it. The port 0 takes a free one. @throws CliError */
export async function listenOnLoopback(
  wanted: number,
  accept: (connection: ByteStream) => void,
): Promise<LoopbackListener> {
  const servers: net.Server[] = [];
  const close = (): void => {
    for (const server of servers) server.close();
  };
  let port = wanted;
  for (const host of ['127.0.0.1', '::1']) {
    const server = net.createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      accept(socketStream(socket));
    });
    try {
      await once(server.listen(port, host), 'listening');
      servers.push(server);
      ({ port } = server.address() as net.AddressInfo);
    } catch (error) {
      const code = textAt(error, 'code');
      // If another program has the port on ::1, a client of `localhost` would reach that program.
      if (host === '::1' && code !== 'EADDRINUSE') break;
      close();
      if (host === '::1' && wanted === 0) return await listenOnLoopback(0, accept);
      throw new CliError(
        `local port ${port} ${reasons[code] ?? `cannot be opened (${code})`}. Give another as LOCAL:PORT, or :PORT for a free one`,
      );
    }
  }
  return { port, [Symbol.dispose]: close };
}

const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: 'is in use',
  EACCES: 'needs root',
};
