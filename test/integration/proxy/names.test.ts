// Service names through the real proxy process. Only known names are asked, so no query reaches the resolvers of this machine.
import { describe, expect, it } from 'vitest';
import { dnsPort } from '../../../common/pure/net/data-plane.ts';
import { newNetworkUpdate } from '../../../proto/gen/dispatcher.ts';
import { askTcp, askUdp, dataOf, ownLoopback, queryOf } from '../../lib/peers/dns-client.ts';
import {
  completeUpdate,
  localNode,
  localServiceOf,
  memberOf,
  serviceOf,
} from '../../lib/worker/network-state.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';

const never = new AbortController().signal;
const route = { host: ownLoopback, port: dnsPort, from: '127.50.0.9' };
const client = localServiceOf('client', [route.from]);
const webAt = (address: string) => serviceOf('web', [memberOf('web.1.a', [address])]);
const resolveWeb = () => askUdp(route, queryOf('web')).then(dataOf, () => 'refused');

describe('service names in the proxy process', () => {
  it('follow each update, outlast the daemon, and return after a crash of the proxy', async () => {
    await using first = await startProxyDaemon();
    const sink = first.client.namesSink(localNode);
    await sink.apply(completeUpdate([client, webAt('127.50.0.1')], route.host), never);
    await expect.poll(resolveWeb, { timeout: 15_000 }).toEqual(['127.50.0.1']);
    await sink.apply(newNetworkUpdate({ put: [webAt('127.50.0.2')] }), never);
    expect(await resolveWeb()).toEqual(['127.50.0.2']);
    expect(dataOf((await askTcp(route, queryOf('web')))[0])).toEqual(['127.50.0.2']);
    expect((await first.client.stats(never)).dns).toMatchObject({ answered: 3, dropped: 0 });

    const { pid } = first.client.status();
    process.kill(pid, 'SIGKILL');
    await expect
      .poll(() => [0, pid].includes(first.client.status().pid), { timeout: 15_000 })
      .toBe(false);
    await expect.poll(resolveWeb, { timeout: 15_000 }).toEqual(['127.50.0.2']);

    await first.leave();
    expect(await resolveWeb()).toEqual(['127.50.0.2']);
    await using second = await startProxyDaemon(first.directory);
    await second.client.stats(never);
    expect(await resolveWeb()).toEqual(['127.50.0.2']);
    await second.client.stop(0, never);
    expect(await resolveWeb()).toBe('refused');
  });
});
