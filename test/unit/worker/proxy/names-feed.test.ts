// The frames that carry DNS records to the proxy process.
import { describe, expect, it } from 'vitest';
import { newNetworkUpdate } from '../../../../proto/gen/dispatcher.ts';
import { encodeProxyNames, type ProxyNames } from '../../../../proto/gen/node.ts';
import { NamesFeed } from '../../../../worker/proxy/names-feed.ts';
import { completeUpdate, localNode, serviceOf } from '../../../lib/worker/network-state.ts';
import { maxProxyFrameBytes } from '../../../../worker/proxy/frames.ts';
import { proxyNamesPartBytes } from '../../../../worker/proxy/names-feed.ts';

const idsOf = (parts: ProxyNames[]) =>
  parts.flatMap(({ update }) => update?.put.map(({ serviceId }) => serviceId));
const serviceOfBytes = (name: string, bytes: number) => ({
  ...serviceOf(name, []),
  serviceName: 'x'.repeat(bytes),
});

describe('NamesFeed', () => {
  it('sends only the difference, and the whole state in bounded frames', () => {
    const feed = new NamesFeed();
    const names = Array.from({ length: 30 }, (_, index) => `s${index}`);
    feed.update(localNode, completeUpdate(names.map((name) => serviceOfBytes(name, 100_000))));
    const change = newNetworkUpdate({ put: [serviceOf('new', [])], remove: ['s0'] });
    expect(idsOf(feed.update(localNode, change))).toEqual(['new']);

    const parts = feed.whole();
    expect(idsOf(parts)).toEqual([...names.slice(1), 'new']);
    expect(parts.map(({ last }) => last)).toEqual([false, false, false, true]);
    for (const part of parts)
      expect(encodeProxyNames(part).length).toBeLessThan(proxyNamesPartBytes);
  });

  it('refuses a set that fits no frame, and keeps its state', () => {
    const feed = new NamesFeed();
    feed.update(localNode, completeUpdate([serviceOf('web', [])]));
    const tooLarge = completeUpdate([serviceOfBytes('big', maxProxyFrameBytes)]);
    expect(() => feed.update(localNode, tooLarge)).toThrow('too long');
    expect(idsOf(feed.whole())).toEqual(['web']);
  });
});
