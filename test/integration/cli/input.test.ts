/** Shows that the real command reads files, standard input, variables and arguments as people save them. */
import { writeFile } from 'node:fs/promises';

import { Encrypter } from 'age-encryption';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const windows = (text: string): Buffer => Buffer.from(`\uFEFF${text}\r\n`);
const bodies = (route: string): unknown[] => daemon.seen(route).map(({ text }) => JSON.parse(text));

test.each([[['--password-stdin']], [[]]])(
  'registry login %j reads a BOM and CRLF, and refuses Latin-1',
  async (flags) => {
    daemon.answer('POST /shoal/registries', { json: { Registry: 'r.test' } });
    const args = ['registry', 'login', '-u', 'me', ...flags, 'r.test'];
    expect(await runShoal(daemon.host, args, Buffer.from('grüß\n', 'latin1'))).toEqual({
      code: 2,
      out: '',
      err: 'cannot read standard input: line 1 is not UTF-8; save it as UTF-8\n',
    });
    expect(await runShoal(daemon.host, args, windows('grüß'))).toMatchObject({ code: 0 });
    expect(bodies('POST /shoal/registries')).toMatchObject([{ Password: 'grüß' }]);
  },
);

test('the content of a secret stays as it is', async () => {
  daemon.answer('POST /secrets/create', { json: { ID: 's1' } });
  await runShoal(daemon.host, ['secret', 'create', 'key', '-\r'], windows('grüß'));
  const Data = windows('grüß').toString('base64');
  expect(bodies('POST /secrets/create')).toMatchObject([{ Data }]);
});

test("variables and arguments lose a final CR, except in the container's command", async () => {
  daemon.answer('POST /services/create', { json: { ID: 's1' } });
  const args = 'service create -d --env-file - -e B -e C=3\r app:1\r tr -d \r'.split(' ');
  expect(await runShoal(`${daemon.host}\r`, args, windows('A=1'), { B: '\uFEFF2 \r' })).toEqual({
    code: 0,
    out: 's1\n',
    err: [
      'WARNING: argument 9 ends in a carriage return (CRLF), which is ignored\n',
      'WARNING: argument 10 ends in a carriage return (CRLF), which is ignored\n',
      'WARNING: argument 13 ends in a carriage return (CRLF), which the container gets\n',
    ].join(''),
  });
  const ContainerSpec = { Image: 'app:1', Env: ['A=1', 'B=2 ', 'C=3'], Args: ['tr', '-d', '\r'] };
  expect(bodies('POST /services/create')).toMatchObject([{ TaskTemplate: { ContainerSpec } }]);
});

test.each(['\uFEFFphrase', 'gr\uFFFD'])(
  'a backup that 0.2.0 encrypted with the passphrase %j still opens',
  async (SHOAL_BACKUP_PASSPHRASE) => {
    daemon.answer('POST /shoal/restore', { json: {} }).answer('GET /nodes', { json: [] });
    const encrypter = new Encrypter();
    encrypter.setScryptWorkFactor(2);
    encrypter.setPassphrase(SHOAL_BACKUP_PASSPHRASE);
    const file = `${daemon.folder}/backup`;
    await writeFile(file, await encrypter.encrypt('state'));
    await runShoal(daemon.host, ['restore', file], '', { SHOAL_BACKUP_PASSPHRASE });
    expect(daemon.seen('POST /shoal/restore')).toMatchObject([{ text: 'state' }]);
  },
);
