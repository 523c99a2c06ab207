import type { Transform } from 'node:stream';

import { sshUserHeader } from '../../../../proto/http/managers.ts';
import { CliError, type DaemonApi, usageError } from '../../context.ts';
import { ApiClient } from '../../../platform/api-client.ts';
import { textAt } from '../../../render/json-fields.ts';

/** `system dial-stdio`: joins standard input and output to the daemon's socket, until the daemon closes it. The end of the input half-closes it. */
export async function runDialStdio(api: DaemonApi, signal: AbortSignal): Promise<void> {
  const host = api instanceof ApiClient ? api.transport.host : '';
  if (!host.startsWith('unix://')) throw usageError('dial-stdio needs a unix:// address');
  const path = host.slice('unix://'.length);
  const socket = process.getBuiltinModule('node:net').connect({ path, signal });
  const ended = Promise.withResolvers<void>();
  socket.on('error', ended.reject).on('end', ended.resolve);
  process.stdout.on('error', ended.reject);
  process.stdin.on('error', ended.reject).pipe(namingUser()).pipe(socket).pipe(process.stdout);
  try {
    await ended.promise;
  } catch (error) {
    signal.throwIfAborted();
    const code = textAt(error, 'code');
    const what = textAt(error, 'syscall') === 'connect' ? 'cannot connect to' : 'lost';
    throw new CliError(`${what} the Shoal daemon at ${host}: ${code}`, undefined, error);
  } finally {
    socket.destroy();
    process.stdin.destroy();
  }
}

/** Adds the header with the user's name after the first request line. */
function namingUser(): Transform {
  const streams = process.getBuiltinModule('node:stream');
  const { SUDO_USER, LOGNAME, USER } = process.env;
  const user = SUDO_USER || LOGNAME || USER || '';
  let isNamed = user === '';
  return new streams.Transform({
    transform: (chunk: Buffer, _, done) => {
      const end = isNamed ? 0 : chunk.indexOf('\n') + 1;
      if (end === 0) return done(null, chunk);
      isNamed = true;
      const header = Buffer.from(`${sshUserHeader}: ${user.replaceAll(/[^\w.@-]/g, '_')}\r\n`);
      done(null, Buffer.concat([chunk.subarray(0, end), header, chunk.subarray(end)]));
    },
  });
}
