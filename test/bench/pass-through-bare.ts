/**
 * The baseline for the pass-through benchmark: a Node proxy that copies bytes between two sockets
 * without parsing them. Downloads reuse one read buffer; uploads use Node's streams.
 *
 * Arguments: the engine's socket, then its own. Prints a line when it listens.
 */
import { connect, createServer } from 'node:net';

const [enginePath = '', path = ''] = process.argv.slice(2);
const nothing = new Uint8Array(0);

const server = createServer((client) => {
  const buffer = new Uint8Array(65_536);
  const upstream = connect({
    path: enginePath,
    onread: {
      buffer,
      callback: (length) => {
        client.write(buffer.subarray(0, length));
        if (client.writableLength === 0) return true;
        client.write(nothing, () => upstream.resume());
        return false;
      },
    },
  });
  client.pipe(upstream);
  client.on('error', () => upstream.destroy());
  client.once('close', () => upstream.destroy());
  upstream.on('error', () => client.destroy());
  upstream.once('close', () => client.end());
});
server.listen(path, () => {
  console.log('listening');
});
