// Node loops forever, writing empty frames, if a stream with unsent data is destroyed before its reset is submitted.
import { TrafficMeter } from '../../../worker/dataplane/http/traffic-meter.ts';
import { HeldUploads } from '../../../worker/proxy/process/http/held-uploads.ts';
import { once } from 'node:events';
import { connect, constants, createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../common/pure/random.ts';
import { newProxyHttp } from '../../../proto/gen/node.ts';
import { Backends } from '../../../worker/proxy/http/backends.ts';
import type { ExchangeContext } from '../../../worker/proxy/http/exchange-context.ts';
import { Http2ClientStream } from '../../../worker/proxy/process/http/http2-client-stream.ts';
import { Router } from '../../../worker/dataplane/http/router.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';

/** A context whose only task never accepts the connection. */
function waitingContext(): ExchangeContext {
  const router = new Router();
  const task = { taskId: 'task', address: '127.0.0.1' };
  router.configure(newProxyHttp({ routes: [routeTo('web.test', { port: 80, backends: [task] })] }));
  const pool = { take: () => undefined, connect: () => ({ cancel() {} }), close() {} };
  return {
    router,
    guards: { admit: () => undefined },
    meter: new TrafficMeter(() => undefined),
    backends: new Backends({ newPool: () => pool, onIdle() {} }),
    clock: new VirtualClock(),
    random: seededRandom(1),
    deadlines: new Set(),
    accessLog: { isEnabled: false },
  } as unknown as ExchangeContext;
}

it('lets Node submit the reset when it cancels a stream, as it does when the socket closes', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const request = session.request({ ':authority': 'web.test' }).resume();
  const [stream, , , raw] = (await once(server, 'stream')) as [ServerHttp2Stream, 0, 0, string[]];
  const context = waitingContext();
  const peer = { address: '127.0.0.1', port: 80, serverName: undefined };
  stream.on('error', () => undefined);
  new Http2ClientStream(
    { context, peer, client: undefined, uploads: new HeldUploads() },
    stream,
    raw,
    true,
  );
  expect(context.backends.inFlight).toBe(1);

  stream.close(constants.NGHTTP2_CANCEL);
  expect(context.backends.inFlight).toBe(0);
  await expect.poll(() => request.rstCode, { timeout: 10_000 }).toBe(constants.NGHTTP2_CANCEL);
});
