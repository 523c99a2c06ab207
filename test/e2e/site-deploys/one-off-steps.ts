import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { web, writeProject } from './site.ts';

const long = { tags: ['long'], timeout: 120_000 };
const data = '/var/lib/postgresql/data';

/** The steps share the stack `once`, and run in order. */
export function oneOffSteps(cluster: Cluster): void {
  test('a one-off runs before the first deploy, with pipes and its exit code', long, async () => {
    await writeOnce(cluster);
    const script = `import os, socket, sys
socket.create_connection(('db', 8000), 3)
open('/uploads/seen', 'w').write(sys.stdin.read())
open('/conf/made', 'w').write('generated')
print(os.environ['A'], os.environ['B'], open('/run/secrets/key').read())
sys.exit(7)`;
    await writeFile(cluster.path('once/script'), script);
    const first = await cluster.run(
      'printf input | shoal compose run --rm -y -e B=flag web python3 -c "$(cat script)"',
      'once',
    );
    expect(first).toEqual({
      code: 7,
      stdout: 'file flag secret',
      stderr: expect.stringContaining('shoal compose cp web:/conf'),
    });
    const fetch = 'shoal compose cp web:/conf/made . && cat made';
    expect(await cluster.must(fetch, 'once')).toBe('generated');
    await cluster.must('shoal deploy -y', 'once');
    expect(await cluster.exec('once_web', 'cat /uploads/seen')).toBe('input');
    expect(await cluster.refusal('shoal compose run --rm web nothing', 'once')).toContain(
      'not found',
    );
    const onTerminal = `python3 -c "import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) >> 8)"`;
    const command = `python3 -c "import os; print(os.isatty(0), input()); exit(3)"`;
    const typed = await cluster.run(
      `(sleep 5; echo typed; sleep 3) | ${onTerminal} shoal compose run --rm web ${command}`,
      'once',
    );
    expect(typed).toMatchObject({ code: 3, stdout: expect.stringContaining('True typed') });
  });

  test('a one-off cannot write beside a database server', long, async () => {
    const write = `shoal compose run db python3 -c "open('${data}/x', 'w')"`;
    const output = await cluster.refusal(write, 'once');
    expect(output).toContain('Read-only file system');
    expect(output).toContain('stop db first');
    await cluster.must(`shoal compose stop db && ${write}`, 'once');
    const subjects = (await cluster.problems()).map(({ Subject }) => Subject.Name);
    expect(subjects.filter((name) => name.startsWith('once'))).toEqual([]);
  });

  test('a one-off gets Ctrl-C, and ends with its client', long, async () => {
    const wait = `python3 -uc "import time; print('up'); time.sleep(600)"`;
    const signalled = (signal: string): string =>
      `rm -f out; env --default-signal=INT shoal compose run --no-deps --name once_${signal} web ${wait} >out & ` +
      `until grep -qs up out; do sleep 0.1; done; kill -${signal} $!; wait $!`;
    expect((await cluster.run(signalled('INT'), 'once')).stderr).toContain('KeyboardInterrupt');
    await cluster.run(signalled('KILL'), 'once');
    const gone = async (): Promise<void> =>
      expect(await cluster.containers('once_KILL')).toEqual([]);
    await vi.waitFor(gone, { ...patience, timeout: 30_000 });
    const name = await cluster.must(`shoal compose run -d --no-deps web ${wait}`, 'once');
    expect(await cluster.containers(name.trim())).toHaveLength(1);
    await cluster.must('shoal stack rm once');
    expect(await cluster.must('shoal service ls')).not.toContain('once');
  });
}

async function writeOnce(cluster: Cluster): Promise<void> {
  const db = {
    image: `${cluster.registry}/site`,
    command: 'gunicorn --bind :8000 app:app',
    volumes: [`pg:${data}`],
  };
  const keys = { depends_on: ['db'], secrets: ['key'], stop_grace_period: '1s' };
  const volumes = ['uploads:/uploads', './conf:/conf'];
  await writeProject(cluster, 'once', {
    services: { db, web: web(cluster, 'once', { ...keys, volumes, environment: { A: 'file' } }) },
    volumes: { pg: {}, uploads: {} },
    secrets: { key: { file: './key' } },
  });
  await writeFile(cluster.path('once/key'), 'secret');
  await mkdir(cluster.path('once/conf'));
  await writeFile(cluster.path('once/conf/app.conf'), 'a');
}
