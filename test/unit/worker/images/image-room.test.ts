// Shows what pulls and loads free on a disk of 100 GB and 6 million inodes.
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { tarFile } from '../../../../common/run/image-archive/tar.ts';
import { Images } from '../../../../worker/executor/docker/images.ts';
import { metered } from '../../../../common/run/image-archive/metered.ts';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();

/** Each piece of garbage has 1 GB and 100,000 inodes. */
async function pull({
  gb,
  downloadGb = 0,
  files = 0,
  inodes = 5e6,
  garbage = 40,
  isHeld = false,
  text = 'write /a: no space left on device',
}) {
  const result = { pulls: 0, freed: 0, isPulled: false, error: '' };
  const free = () => ({ bytes: (16 + result.freed) * 1e9, inodes: inodes + result.freed * 1e5 });
  const size = { bytes: 100e9, inodes: 6e6 };
  const room = diskOwner({ read: async () => ({ device: 1, size, free: free() }) });
  const reclaimer = {
    kind: 'images',
    measure: async () => ({ bytes: (garbage - result.freed) * 1e9, inodes: Infinity }),
    free: async ({ missing }) => {
      while (result.freed < garbage && (await missing())) result.freed += 1;
    },
  };
  room.serve({ labels: () => new Map(), reclaimers: [reclaimer] });
  const engine = {
    inspectImage: async () => {
      if (!isHeld) throw new ShoalError('notFound', 'No such image');
      return { RepoDigests: ['app@sha256:1'] };
    },
    async *pullImage() {
      result.pulls += 1;
      yield { id: 'a', status: 'Downloading', current: 1, total: downloadGb * 1e9 };
      if (gb * 1e9 > free().bytes || files > free().inodes)
        throw new ShoalError('engineRefused', text);
      result.isPulled = true;
    },
  };
  const imageStore = { directory: async () => '/images' };
  await new Images({ engine, room, imageStore, clock: new VirtualClock(), log: new KeptLog() })
    .ensure({ image: 'app:1', registryAuth: '', refresh: true }, () => {}, signal)
    .catch((error: unknown) => (result.error = String(error)));
  expect(room.claimedOn(1)).toEqual({ bytes: 0, inodes: 0 });
  return Object.values(result);
}

const full = expect.stringContaining('the disk of this node is full');

test.each([
  ['that fits frees nothing', { gb: 3, downloadGb: 1 }, [1, 0, true, '']],
  ['frees what its layers announce', { gb: 20, downloadGb: 7 }, [1, 7, true, '']],
  ['that unpacks to more is repeated', { gb: 20, downloadGb: 1 }, [2, 18, true, '']],
  ['of a moved tag is repeated too', { gb: 20, isHeld: true }, [2, 18, true, '']],
  ['uses the last garbage', { gb: 18, garbage: 2 }, [2, 2, true, '']],
  ['that lacks inodes is repeated', { gb: 1, files: 7e5, inodes: 5e5 }, [2, 8, true, '']],
  ['that cannot fit frees nothing', { gb: 150, downloadGb: 60 }, [1, 0, false, full]],
  [
    "beyond a registry's quota frees nothing",
    { gb: 20, isHeld: true, text: 'toomanyrequests: Quota exceeded' },
    [1, 0, false, ''],
  ],
  ['without room keeps the old tag', { gb: 20, garbage: 0, isHeld: true }, [1, 0, false, '']],
])('a pull %s', async (_, image, expected) => {
  expect(await pull(image)).toEqual(expected);
});

test('a load claims the bytes and the files that it has sent, in few steps', async () => {
  const files = Array.from({ length: 5000 }, (_, at) => tarFile(`f${at}`, Buffer.alloc(100)));
  const archive = tarFile('layer.tar', Buffer.concat(files));
  const chunks = [];
  for (let at = 0; at < archive.length; at += 9001) chunks.push(archive.subarray(at, at + 9001));
  const claims = [];
  const sent = await Array.fromAsync(metered(chunks, async (one) => claims.push(one)));
  expect(Buffer.concat(sent).equals(archive)).toBe(true);
  expect(claims.length).toBeLessThan(30);
  for (const share of [claims.at(-1).inodes / 5000, claims.at(-1).bytes / (5000 * 4096)])
    expect(share).toSatisfy((one) => one >= 1 && one < 1.6);
});

test('a compressed layer is expected to grow', async () => {
  const claims = [];
  const archive = tarFile('blob', gzipSync(Buffer.alloc(4e6), { level: 0 }));
  await Array.fromAsync(metered([archive], async ({ bytes }) => claims.push(bytes)));
  expect(claims[0]).toBeGreaterThan(12e6);
});
