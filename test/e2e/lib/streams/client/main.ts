/**
 * Talks to the stream server through a route: `main.ts websocket|grpc ADDRESS HOST WORD...`.
 *
 * It sends each word only after the reply to the one before, so it gets nowhere unless both directions stream. It prints the replies.
 */
import { once } from 'node:events';

import { echoMethod } from '../echo-method.ts';

const [kind, address = '', host = '', ...words] = process.argv.slice(2);

async function talkWebSocket(): Promise<void> {
  const { Agent, WebSocket } = await import('undici');
  const lookup = (_name, _options, done): void => done(null, [{ address, family: 4 }]);
  const socket = new WebSocket(`ws://${host}/`, { dispatcher: new Agent({ connect: { lookup } }) });
  socket.addEventListener('error', () => process.exit(1));
  await once(socket, 'open');
  for (const word of words) {
    socket.send(word);
    const [{ data }] = await once(socket, 'message');
    process.stdout.write(`${data}\n`);
  }
}

async function talkGrpc(): Promise<void> {
  const { Client, credentials } = await import('@grpc/grpc-js');
  const options = { 'grpc.default_authority': host, 'grpc.enable_http_proxy': 0 };
  const client = new Client(`${address}:80`, credentials.createInsecure(), options);
  const { path, requestSerialize, responseDeserialize } = echoMethod;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  for (const word of words) {
    call.write(Buffer.from(word));
    const [bytes] = await once(call, 'data');
    process.stdout.write(`${bytes}\n`);
  }
  call.end();
  // The status arrives in the trailers. `once` rejects if it is an error.
  await once(call.resume(), 'status');
}

await (kind === 'grpc' ? talkGrpc() : talkWebSocket());
process.exit(0);
