/** Shows where a sudo password goes. Scripts stand in for `ssh` and `sudo`. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { openSsh } from '../../../cli/commands/cluster/platform/ssh.ts';

const { signal } = new AbortController();
const password = `it's "$ecret" \\`;
const echo = { script: 'cat; echo said >&2', input: 'data' };
const echoed = { code: 0, stdout: 'data', stderr: 'said\n' };
let bin: string;
let questions: string[];

const program = (name: string, text: string) =>
  writeFile(`${bin}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
const typing = (...answers: string[]) =>
  openSsh(`${bin}/ssh`, {
    signal,
    readSecret: async (question) => answers[questions.push(question) - 1],
  });

beforeEach(async () => {
  bin = await mkdtemp(`${tmpdir()}/shoal-sudo-`);
  questions = [];
  await writeFile(`${bin}/password`, password);
  await program('id', 'echo ${FAKE_UID:-1000}');
  await program(
    'ssh',
    `echo "$*" >>${bin}/log; for last; do :; done
case $last in exec*) PATH=${bin}:/usr/bin:/bin exec sh -c "$last"; esac`,
  );
  await program(
    'sudo',
    `prompt=$4; while [ "$1" != sh ]; do shift; done
while [ -e ${bin}/password ] && [ "$typed" != "$(cat ${bin}/password)" ]; do
  printf %s "$prompt" >&2; IFS= read -r typed || exit 1
done
FAKE_UID=0 exec "$@"`,
  );
});

afterEach(() => rm(bin, { recursive: true }));

test('is asked once for each host, and reaches neither a command line nor a script', async () => {
  using ssh = typing('typo', password, '');
  const runs = ['a', 'a', 'b'].map((host) => ssh.run(host, echo, signal));
  expect(await Promise.all(runs)).toEqual([echoed, echoed, echoed]);
  expect(questions).toEqual([
    'sudo password for a: ',
    'Wrong password. sudo password for a: ',
    'sudo password for b (Enter: as for a): ',
  ]);
  expect(await readFile(`${bin}/log`, 'utf8')).not.toContain('ecret');
});

test('is neither sent nor asked when sudo does not ask', async () => {
  using ssh = typing(password);
  await ssh.run('a', echo, signal);
  await rm(`${bin}/password`);
  for (const host of ['a', 'b']) expect(await ssh.run(host, echo, signal)).toEqual(echoed);
  expect([questions.length, ssh.needsPassword('b')]).toEqual([1, false]);
});

test('a wrong one is an error, which later calls repeat without asking', async () => {
  using ssh = typing('1', '2', '3');
  await expect(ssh.run('a', echo, signal)).rejects.toThrow('a: the sudo password is wrong');
  await expect(ssh.api('a').call({ method: 'GET', path: '/info' }, signal)).rejects.toThrow(
    'is wrong',
  );
  expect(questions).toHaveLength(3);
});
