import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';

import { refuseEmpty } from '../../../../worker/backups/dump-content.ts';
import { strictCommand } from '../../../../worker/backups/strict-command.ts';

const root = mkdtempSync(join(tmpdir(), 'shoal-shells-'));
afterAll(() => rmSync(root, { recursive: true }));

/** Runs a command as in an image that has only these shells. */
function imageWith(shells: Record<string, string>) {
  const PATH = mkdtempSync(join(root, 'bin-'));
  const programs = { cat: 'cat', head: 'head', yes: 'yes', timeout: 'timeout', ...shells };
  for (const [name, program] of Object.entries(programs))
    symlinkSync(join('/bin', program), join(PATH, name));
  return (command) =>
    spawnSync(join(PATH, 'sh'), ['-c', strictCommand(command)], {
      env: { PATH },
      encoding: 'utf8',
    });
}

describe.each([{ sh: 'dash', bash: 'bash' }, { sh: 'busybox' }, { sh: 'bash' }])(
  'with %o',
  (shells) => {
    const run = imageWith(shells);

    test.each([
      '(exit 3) | cat',
      '(exit 3) | cat; echo more',
      '(exit 3); echo more',
      "sh -c '(exit 3) | cat'",
      "/bin/sh -c '(exit 3) | cat'",
      'exec sh -c "(exit 3) | cat"',
      `timeout 9 sh -ec '(exit '"3"') | cat'`,
      String.raw`sh -c "/bin/bash -o posix -c \"(exit 3) | cat\""`,
      `su() { shift 2; /bin/bash "$@"; }; su - app -c '(exit 3) | cat'`,
      'yes | head -1',
    ])('"%s" fails', (command) => {
      expect(run(command).status).toBeGreaterThan(0);
    });

    test.each([
      [`/bin/bash -c 'echo "a b" | cat'`, 'a b'],
      [`/bin/dash -c 'echo a' | cat`, 'a'],
      [`echo psql -c 'a | b' | cat`, 'psql -c a | b'],
    ])('"%s" succeeds', (command, text) => {
      expect(run(command)).toMatchObject({ status: 0, stdout: `${text}\n` });
    });

    test('a command keeps its text, and may allow a failure', () => {
      const command = `(exit 3) || true\necho "it's" '$1 \`a\` | b' $# | cat # the end`;
      expect(run(command)).toMatchObject({ status: 0, stdout: "it's $1 `a` | b 0\n" });
    });
  },
);

test('without a shell that has pipefail, a failing pipe is still no success', () => {
  const run = imageWith({ sh: 'dash' });
  expect(run('(exit 3) | cat').status).toBeGreaterThan(0);
  expect(run('(exit 3) || echo dump')).toMatchObject({ status: 0, stdout: 'dump\n' });
});

test.each(['cat', 'gzip', 'xz', 'zstd', 'busybox bzip2'])(
  'what %s makes of no input is an empty dump',
  async (program) => {
    const pass = (input) => {
      const { stdout, status } = spawnSync('sh', ['-c', program], { input });
      expect(status).toBe(0);
      const pieces = [stdout.subarray(0, 3), stdout.subarray(3)];
      return Array.fromAsync(refuseEmpty(pieces, { report: () => undefined }));
    };
    await expect(pass('')).rejects.toThrow(/wrote (?:nothing|only an empty compressed stream)/);
    expect(await pass('x')).toHaveLength(2);
  },
);
