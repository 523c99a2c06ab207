// Forward auth and header rules with HTTP/2 on either side. The unit tests have the details.
import { expect, it } from 'vitest';
import * as specs from '../../../proto/gen/specs.ts';
import { routeTo } from '../../lib/worker/proxy-routes.ts';
import {
  askHttp2,
  describeRequest,
  HttpStage,
  startH2cTasks,
  startHttpTasks,
} from './http-stage.ts';

it('checks the uploads of an HTTP/2 client with a login service that speaks h2c', async () => {
  await using tasks = await startHttpTasks(1, describeRequest);
  await using logins = await startH2cTasks(1, (stream, { cookie }) => {
    stream.respond({ ':status': cookie ? 200 : 401, 'remote-user': 'ann', 'set-cookie': 's=2' });
    stream.end('log in');
  });
  await using stage = await HttpStage.start();
  const { port } = logins;
  const headers = ['Remote-User'];
  const forwardAuth = specs.newForwardAuth({ service: 'login', port, path: '/', headers });
  const rules = specs.newRouteRules({
    identityHeaders: headers,
    requestHeaders: [specs.newHeaderRule({ name: 'X-In', value: '1' })],
    responseHeaders: [specs.newHeaderRule({ name: 'X-Out', value: '2' })],
  });
  const site = routeTo('web.test', tasks, { rules, guards: specs.newRouteGuards({ forwardAuth }) });
  await stage.route([site, routeTo('login', logins, { port, h2c: true, hosts: [] })]);
  const session = stage.http2();
  const body = 'x'.repeat(3e6);
  const post = { ':authority': 'web.test', ':method': 'POST', remote_user: 'eve' };
  const own = { 'set-cookie': ['s=2'], 'x-out': '2' };

  const admitted = await askHttp2(session, { ...post, cookie: 's=1' }, body);
  expect(admitted).toMatchObject({ status: 200, headers: own });
  const seen = JSON.parse(admitted.body);
  expect(seen).toMatchObject({ body, headers: { 'remote-user': 'ann', 'x-in': '1' } });
  expect(seen.headers).not.toHaveProperty('remote_user');
  expect(await askHttp2(session, post, 'x')).toMatchObject({
    status: 401,
    headers: own,
    body: 'log in',
  });
  await stage.route([site]);
  expect(await askHttp2(session, post, 'x')).toMatchObject({
    status: 503,
    headers: { 'x-out': '2' },
  });
});
