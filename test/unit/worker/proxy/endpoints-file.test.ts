// Shows that the proxy's endpoints file is read either completely or not at all.
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import { newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { newProxyEndpoints, newProxyHttp, newProxyRoute } from '../../../../proto/gen/node.ts';
import { newRouteGuards, newRouteRules } from '../../../../proto/gen/specs.ts';
import { EndpointsFile } from '../../../../worker/proxy/endpoints-file.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';

const path = '/proxy/endpoints.bin';

async function newFile(): Promise<{ disk: MemoryDisk; log: KeptLog; file: EndpointsFile }> {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  await disk.makeDirectory('/proxy');
  const log = new KeptLog();
  return { disk, log, file: new EndpointsFile(disk, path, log) };
}

function snapshotOf(version: number): ReturnType<typeof newProxyEndpoints> {
  const balancing = { proxy: true, proxyProtocol: 2, clientAffinity: true };
  return newProxyEndpoints({
    version,
    sets: [newEndpointSet({ serviceId: 'web', version, balancing })],
  });
}

describe('EndpointsFile', () => {
  it('gives back the newest of what was saved', async () => {
    const { file } = await newFile();
    expect(await file.load()).toBeUndefined();
    await file.save(snapshotOf(1));
    await file.save(snapshotOf(2));
    expect(await file.load()).toEqual(snapshotOf(2));
    await file.remove();
    expect(await file.load()).toBeUndefined();
  });

  it('takes a file with any bit changed, or cut anywhere, for none', async () => {
    const { disk, file, log } = await newFile();
    await file.save(snapshotOf(3));
    const whole = await disk.readFile(path);
    const damaged = [...whole.keys()].flatMap((index) => {
      const flipped = whole.slice();
      flipped[index] = (whole[index] ?? 0) ^ 4;
      return [flipped, whole.slice(0, index)];
    });
    for (const bytes of damaged) {
      await disk.remove(path);
      await using handle = await disk.open(path, 'create');
      await handle.write(0, bytes);
      expect(await file.load()).toBeUndefined();
    }
    expect(log.lines).toHaveLength(damaged.length);
  });

  it('keeps the old one when the new one cannot be written, and says so', async () => {
    const { disk, file, log } = await newFile();
    await file.save(snapshotOf(1));
    disk.failOn({ operation: 'write', nth: 1 });
    await file.save(snapshotOf(2));
    expect(await file.load()).toEqual(snapshotOf(1));
    expect(log.lines.map(({ message }) => message)).toEqual([
      'endpoint snapshot cannot be written',
    ]);
  });

  it.each([
    [undefined, undefined],
    [['10.0.0.0/8'], undefined],
    [['10.0.0.1'], 1],
  ])('keeps the old one only if it has the same guards: %j', async (before, kept) => {
    const { disk, file } = await newFile();
    const routed = (version, allow) => {
      const route = newProxyRoute({ serviceId: 'web', guards: allow && newRouteGuards({ allow }) });
      return newProxyEndpoints({ version, http: newProxyHttp({ routes: [route] }) });
    };
    await file.save(routed(1, before));
    disk.failOn({ operation: 'write', nth: 1 });
    await file.save(routed(2, ['10.0.0.1']));
    expect((await file.load())?.version).toBe(kept);
  });

  it.each([
    [[], undefined],
    [['Remote-User'], 1],
  ])('keeps the old one only if it removes the same headers: %j', async (before, kept) => {
    const { disk, file } = await newFile();
    const routed = (version, identityHeaders) => {
      const route = newProxyRoute({ serviceId: 'web', rules: newRouteRules({ identityHeaders }) });
      return newProxyEndpoints({ version, http: newProxyHttp({ routes: [route] }) });
    };
    await file.save(routed(1, before));
    disk.failOn({ operation: 'write', nth: 1 });
    await file.save(routed(2, ['Remote-User']));
    expect((await file.load())?.version).toBe(kept);
  });
});
