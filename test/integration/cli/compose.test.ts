import { expect, test } from 'vitest';

import { runShoal } from './lib/run.ts';

const noDaemon = 'unix:///nonexistent/shoal.sock';

test('compose config reads standard input and the environment, without a daemon', async () => {
  const args = ['compose', '-f', '-', '-p', 'shop', 'config', '--format', 'json'];
  const { code, out } = await runShoal(noDaemon, args, 'services: { web: { image: $GREETING } }');
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ name: 'shop', services: { web: { image: 'hello' } } });
});

test('the launcher neither adds nor changes variables that a file may use', async () => {
  const file = 'services: { web: { image: "$arch-$root-${UV_THREADPOOL_SIZE:-4}" } }';
  const args = ['compose', '-f', '-', '-p', 'shop', 'config'];
  const { out } = await runShoal(noDaemon, args, file, { arch: 'a', root: 'b' });
  expect(out).toContain('image: a-b-4\n');
});

test('compose config prints every error and no model', async () => {
  const args = [
    'compose',
    '-f',
    '/dev/zero',
    '-f',
    '/nonexistent',
    '-f',
    '/',
    '-p',
    'shop',
    'config',
  ];
  expect(await runShoal(noDaemon, args)).toEqual({
    code: 1,
    out: '',
    err: `/dev/zero: cannot read it: it is larger than 1 MiB
/nonexistent: cannot read it: no such file
/: cannot read it: it is a directory
`,
  });
});
