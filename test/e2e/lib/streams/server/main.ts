/** Answers each message in upper case: `main.ts websocket` or `main.ts grpc`, on port 8000. */
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';

import { echoMethod } from '../echo-method.ts';

const port = 8000;

/** A minimal WebSocket server that handles only short text frames, one at a time (RFC 6455). `/fail` gets a 500. */
function serveWebSocket(): void {
  const server = createServer(({ url }, response) => {
    response.writeHead(url?.startsWith('/fail') === true ? 500 : 200).end('ready\n');
  });
  server.on('upgrade', (request, socket) => {
    const key = `${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    const accept = createHash('sha1').update(key).digest('base64');
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
    );
    socket.on('data', (frame: Buffer) => {
      const masked = frame.subarray(6).map((byte, at) => byte ^ frame.readUInt8(2 + (at % 4)));
      const reply = Buffer.from(masked.toString().toUpperCase());
      socket.write(Buffer.concat([Buffer.from([0x81, reply.length]), reply]));
    });
    socket.on('end', () => socket.end());
    socket.on('error', () => socket.destroy());
  });
  server.listen(port);
}

async function serveGrpc(): Promise<void> {
  const { Server, ServerCredentials } = await import('@grpc/grpc-js');
  const server = new Server();
  const chat = (call): void => {
    call.on('data', (bytes: Buffer) => call.write(Buffer.from(bytes.toString().toUpperCase())));
    call.on('end', () => call.end());
  };
  server.addService({ chat: echoMethod }, { chat });
  server.bindAsync(`0.0.0.0:${port}`, ServerCredentials.createInsecure(), (error) => {
    if (error) throw error;
  });
}

process.on('SIGTERM', () => process.exit(0));
if (process.argv[2] === 'grpc') await serveGrpc();
else serveWebSocket();
