// The CLI's and the node's ends of imports and exports, joined by a stream, with real files and the real tar.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { ownerOf } from '../../../lib/disk-owner.ts';
import { archiveHost } from '../../../../cli/commands/volumes/platform/archive-host.ts';
import { runVolumeExport } from '../../../../cli/commands/volumes/archives/export.ts';
import { FramedStream } from '../../../../proto/streams/framed-stream.ts';
import { memoryConnection } from '../../../../common/run/rpc/memory-connection.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import {
  newImportVolumeJob,
  newResticRepository,
  newRestoreVolumeJob,
  newSnapshotPathJob,
} from '../../../../proto/gen/backups.ts';
import { BackupServer } from '../../../../worker/backups/backup-server.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { HostBackupFiles } from '../../../../worker/backups/platform/backup-files.ts';
import { TarArchives } from '../../../../worker/backups/platform/tar-archives.ts';
import { measureTree } from '../../../../worker/volumes/platform/measure-tree.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { newKeptData } from '../../../../proto/gen/objects.ts';
import { KeptShadows } from '../../../../worker/backups/platform/kept-shadows.ts';
import { replacedIds, replacedPath } from '../../../../worker/volumes/platform/replaced-trees.ts';

const { signal } = new AbortController();
const clock = new VirtualClock();
let root = '';
let labels = {};
let served = undefined;
let duringExport = undefined;
let idMapping = '';

const sh = (script) =>
  execFileSync('sh', ['-ec', script], { cwd: root, encoding: 'latin1', stdio: 'pipe' });
const listing = (path) =>
  sh(
    `cd ${path}; find . -printf '%p %M %U:%G %n %l\\n' -type f -printf '%p %T@\\n' -exec cksum {} + | sort; getfattr -hRd -m - a`,
  );

/** An engine whose volumes are in `volumes`. */
const host = {
  find: async (name) => {
    const directory = join(root, `volumes/${name}/_data`);
    if (!fs.existsSync(directory)) return undefined;
    const ids = await replacedIds(directory);
    const kept = ids.map((id) => ({ id, directory: replacedPath(directory, id) }));
    const replaced = ids.length > 0 ? kept : undefined;
    return { name, directory, labels, replaced, isEmpty: fs.readdirSync(directory).length === 0 };
  },
  create: async (name, given) => {
    if (fs.mkdirSync(join(root, `volumes/${name}/_data`), { recursive: true })) labels = given;
    return await host.find(name);
  },
  remove: async () => sh('rm -r volumes/v'),
  users: async () => [],
  storage: async () => ({ freeBytes: 1e9, idMapping }),
  measure: ({ directory }) => measureTree(directory, signal),
  flush: async () => duringExport?.(),
};
const server = new BackupServer({
  copies: new LocalCopies({ room: ownerOf(host), nodeId: 'node', host, changed: () => undefined }),
  repository: () => undefined,
  files: new HostBackupFiles(),
  archives: new TarArchives(),
  shadows: {
    keptTree: (copy) => new KeptShadows(root).keptTree(copy),
    copyTree: (...args) => new KeptShadows(root).copyTree(...args),
  },
  clock,
});
const openStream = async ({ request }) => {
  const own = new AbortController().signal;
  const [near, far] = memoryConnection(own).map((end) => new FramedStream(end, undefined, own));
  served = server.serve(far, request).then(
    () => (far.end(), far.close()),
    (error: unknown) => far.close(error),
  );
  return near;
};
const node = new NodeBackupClient({ openStream }, 'node', newResticRepository());

async function importFrom(path, { opened, staged, leftOut = [], ...fields } = {}) {
  const job = newImportVolumeJob({
    name: 'v',
    operationId: 'op',
    keepsPrivileges: true,
    ...fields,
  });
  const source = await archiveHost.open(join(root, path), leftOut, signal);
  opened?.();
  const result = await node
    .importVolume(job, source.read(new AbortController().signal), signal)
    .finally(() => served);
  staged?.();
  await node.restore('swap', job, signal);
  return result;
}

const currentData = { kind: 'exportVolume', value: { name: 'v', pauses: false } };

/** Returns the warnings. Standard output is the file `stdout`. */
async function exportTo(path, flags = {}, frames = (all) => all, job = currentData) {
  let warnings = '';
  const context = {
    api: { stream: async () => frames(await node.export(job, signal)) },
    sinks: { out: { write: async (bytes) => fs.appendFileSync(join(root, 'stdout'), bytes) } },
    clock,
    openScreen: () => undefined,
    out: () => undefined,
    err: (text) => (warnings += text),
  };
  const args = {
    name: 'v',
    path: path === '-' ? path : join(root, path),
    flags,
    host: archiveHost,
  };
  await runVolumeExport(context, args, signal).finally(() => served);
  return warnings;
}

beforeEach(() => {
  [root, labels, duringExport] = [fs.mkdtempSync(join(tmpdir(), 'shoal-archives-')), {}, undefined];
  idMapping = '';
  sh('mkdir volumes in; head -c 1024 /dev/zero > in/a; head -c 900000 /dev/urandom > in/b');
});
afterEach(() => fs.rmSync(root, { recursive: true }));

test.each(['', '2000000.3000000'])(
  'owners, modes, links, attributes and odd names survive a directory, a gzipped tar and a pipe, with the id mapping "%s"',
  async (mapping) => {
    idMapping = mapping;
    const long = 'n'.repeat(200);
    sh(`cd in; mkdir -p ${long}/${long}; ln a ${long}/hard; ln -s /${long} link; mkfifo pipe; truncate -s 3M sparse
    touch -- "$(printf 'x\\377\\ny')" -C 'a\\tb'; chown -h 3000000:70 a link .; chmod 4750 a; chmod 700 .
    setfattr -n user.k -v value a; setfacl -m u:77:r a`);
    await importFrom('in');
    await exportTo('v.tgz');
    await importFrom('v.tgz');
    await exportTo('-');
    await importFrom('stdout');
    await exportTo('out');
    expect(listing('out')).toBe(listing('in'));
    expect(fs.statSync(join(root, 'out/sparse')).blocks).toBeLessThan(100);
  },
);

test.each([
  ['cut between entries', 'tar -cC in a b | head -c 1536', 'its end is missing'],
  ['cut in a header', 'tar -cC in a b | head -c 1600', 'its end is missing'],
  ['cut in a file', 'tar -cC in a b | head -c 500000', 'its end is missing'],
  ['cut after a whole one', 'tar -cC in a; tar -cC in a b | head -c 1536', 'its end is missing'],
  ['cut in the gzip trailer', 'tar -czC in . | head -c -4', 'gzip data is incomplete'],
  ['empty', 'tar -cT /dev/null', 'no files'],
  ['something else', 'cat in/b', 'not a tar archive'],
  ['named with ..', 'tar -cPC in ../in/a', "contains '..'"],
  [
    'written through a link',
    'ln -s "$PWD/volumes" l; tar -c l in/a --transform s,^in,l,',
    'cannot unpack',
  ],
])('an archive that is %s changes nothing', async (_, script, message) => {
  sh(`mkdir -p volumes/v/_data; touch volumes/v/_data/old; (${script}) > bad`);
  const before = sh('find volumes');
  await expect(importFrom('bad')).rejects.toThrow(message);
  expect(sh('find volumes')).toBe(before);
});

test('a source that changes, or a full disk, leaves no volume', async () => {
  await expect(importFrom('in', { opened: () => sh('echo >> in/a') })).rejects.toThrow(
    'changed while',
  );
  await expect(importFrom('in', { sizeBytes: 2e9 })).rejects.toThrow('the import needs');
  expect(sh('ls volumes')).toBe('');
  sh('mount -t tmpfs -o size=200k small volumes');
  try {
    await expect(importFrom('in')).rejects.toThrow('the disk is full');
    expect(sh('ls volumes')).toBe('');
  } finally {
    sh('umount -l volumes');
  }
});

test('without the flag, data that appears during the upload stays', async () => {
  const staged = () => sh('touch volumes/v/_data/new');
  await expect(importFrom('in', { onlyEmpty: true, staged })).rejects.toThrow('--overwrite');
  expect(sh('ls volumes/v/_data')).toBe('new\n');
});

test("an operator's import has no setuid file and no device, and nested data is left out", async () => {
  sh('chmod 6755 in/a; mknod in/null c 1 3; mkdir in/own; mv in/b in/own');
  await importFrom('in', { keepsPrivileges: false, leftOut: ['own'] });
  expect(sh('cd volumes/v/_data; find *; stat -c %a a')).toBe('a\nown\n755\n');
});

test.each(['gnu', 'posix'])(
  'userns-remap shifts the owners and ACLs of a %s archive',
  async (format) => {
    idMapping = '2000000.3000000';
    sh(`cd in; for n in $(seq 40); do echo x | dd of=sparse bs=64k seek=$n; done; tar -cf inner.tar a
    touch ${'n'.repeat(200)}; chown 7:8 a; chmod 4750 a; setfacl -m u:77:r,g:78:r b
    tar --format=${format} --sparse ${format === 'posix' ? "--xattrs --xattrs-include='*'" : ''} --sort=name -cf ../in.tar .`);
    await importFrom('in.tar');
    expect(
      sh('diff -r in volumes/v/_data; cd volumes/v/_data; stat -c "%u:%g %a" . a sparse'),
    ).toBe('2000000:3000000 755\n2000007:3000008 4750\n2000000:3000000 644\n');
    if (format === 'posix')
      expect(sh('getfacl -n volumes/v/_data/b')).toMatch(/user:2000077:r.*group:3000078:r/s);
    sh('head -c 20000 in.tar > cut.tar; (head -c 512 in.tar; cat in/b) > damaged.tar');
    await expect(importFrom('cut.tar')).rejects.toThrow('incomplete');
    await expect(importFrom('damaged.tar')).rejects.toThrow('damaged');
  },
);

test('an archive without a root entry keeps the owner of the root, and its only directory is named', async () => {
  sh('mkdir -p volumes/v/_data; chown 70 volumes/v/_data; tar -cf in.tar in');
  expect(await importFrom('in.tar')).toMatchObject({ onlyDirectory: 'in' });
  expect(sh('stat -c %u volumes/v/_data')).toBe('70\n');
});

test('an export that is inconsistent or cut replaces nothing and leaves nothing whole', async () => {
  sh('mkdir volumes/v; mv in volumes/v/_data; echo old > v.tar');
  await expect(exportTo('v.tar')).rejects.toThrow('already exists');
  await expect(exportTo('volumes', { overwrite: true })).rejects.toThrow('already exists');
  async function* cut(frames) {
    for await (const bytes of frames)
      if (bytes.length > 1000) return;
      else yield bytes;
  }
  await expect(exportTo('cut.tgz', {}, cut)).rejects.toThrow('was lost');
  duringExport = () => sh('echo >> volumes/v/_data/a');
  for (const path of ['v.tar', 'out', '-'])
    await expect(exportTo(path, { overwrite: true })).rejects.toThrow('not consistent');
  expect(sh('ls; cat v.tar')).toBe('stdout\nv.tar\nvolumes\nold\n');
  expect(() => sh('cat stdout | tar -t')).toThrow('tar:');
  expect(await exportTo('v.tar', { overwrite: true, live: true })).toContain('not consistent');
  expect(sh('tar -tf v.tar | sort')).toBe('./\n./a\n./b\n');
});

const replacedId = '20270109-120000';

test.each([
  [
    'a checkpoint',
    'checkpoints/c1.v/tree/_data',
    { checkpointId: 'c1' },
    'rm checkpoints/*/listing',
  ],
  [
    'replaced content',
    `volumes/v/shoal-replaced-${replacedId}`,
    { replacedId },
    'mv volumes/v/shoal-r* volumes/v/shoal-pruned',
  ],
])(
  '%s is listed, exported and copied, but not while it is removed',
  async (_, tree, id, remove) => {
    sh(`mkdir -p volumes/v/_data checkpoints/c1.v/tree in/up/deep; touch checkpoints/c1.v/listing
  head -c 20000000 /dev/zero > in/big; echo x > 'in/up/[a]\\n*'; touch in/up/ab in/up/deep/c; ln -s /usr in/link
  setfattr -n user.k -v value in/a; cp -a in ${tree}`);
    const job = (path, isRecursive = false) =>
      newSnapshotPathJob({ kept: newKeptData({ name: 'v', ...id }), path, isRecursive });
    const list = async (...args) =>
      (await node.listFiles(job(...args), signal)).entries.map(
        (one) => `${one.type} ${one.path} ${one.sizeBytes}`,
      );
    const read = (to, path, frames) =>
      exportTo(to, {}, frames, { kind: 'exportSnapshot', value: job(path) });
    expect(await list('')).toEqual([
      'file a 1024',
      'file b 900000',
      'file big 20000000',
      'symlink link 0',
      'dir up 0',
    ]);
    expect(await list('up', true)).toEqual([
      'file up/[a]\\n* 2',
      'file up/ab 0',
      'dir up/deep 0',
      'file up/deep/c 0',
    ]);
    expect(await list('up/ab')).toEqual(['file up/ab 0']);
    for (const path of ['up/a', 'link/bin'])
      await expect(list(path)).rejects.toThrow(`has no ${path}`);

    await read('one', 'up/[a]\\n*');
    expect(sh('find one -type f')).toBe('one/up/[a]\\n*\n');
    await read('all', '');
    const copying = newRestoreVolumeJob({
      name: 'copy',
      sourceName: 'v',
      operationId: 'op',
      ...id,
    });
    for (const verb of ['stage', 'swap']) await node.restore(verb, copying, signal);
    for (const path of ['all', 'volumes/copy/_data', tree])
      expect(listing(path)).toBe(listing('in'));

    async function* removing(frames) {
      let bytes = 0;
      for await (const frame of frames) {
        if (bytes < 100_000 && (bytes += frame.length) >= 100_000) sh(remove);
        yield frame;
      }
    }
    await expect(read('cut', '', removing)).rejects.toThrow(/failed: .* of volume v is gone/);
    expect(fs.existsSync(join(root, 'cut'))).toBe(false);
  },
);
