import { afterAll, beforeAll, expect, test } from 'vitest';

import { clientEnvironment, runLine, startShellService } from '../lib/shell-service.ts';
import { eventually } from '../lib/shoal-node.ts';
import { Typed } from '../lib/typed.ts';
import type { Cluster } from './cluster.ts';

const patience = { timeout: 60_000, interval: 200 };

/** Uses the task of the worker n4 from the managers. At most one of them has the worker's session, so the others' streams take two hops. */
export function taskSteps(cluster: Cluster): void {
  const on = (number: number, line: string) => runLine(cluster.bed.host(number), line);

  beforeAll(async () => {
    await startShellService(cluster.bed.host(1), cluster.bed.host(4), 'web');
  });
  afterAll(async () => {
    await on(1, 'docker service rm web');
    await eventually(
      'the task is gone',
      async () => (await cluster.bed.host(4).containers()).length === 0 || undefined,
    );
  });

  test('exec passes on input, its end, both outputs and the exit code', async () => {
    const both = `web.1 sh -c 'cat; echo err >&2; exit 7'`;
    const expected = { code: 7, stdout: 'x', stderr: 'err' };
    expect(
      await Promise.all([
        on(1, 'echo x | docker exec -i web.1 cat'),
        on(2, `echo x | docker exec -i ${both}`),
        on(3, `echo x | shoal exec -i ${both}`),
      ]),
    ).toEqual([{ code: 0, stdout: 'x', stderr: '' }, expected, expected]);
  });

  interactiveSteps(cluster);

  test('logs, inspect, top, stats and cp find the task, and ps stays local', async () => {
    const lines = {
      'docker logs web.1': /^up$/,
      'docker top $(docker inspect -f {{.Id}} web.1)': /sleep 3600/,
      'docker stats --no-stream web.1': /web\.1\.\w+ .*%/,
      'docker inspect -f {{.State.Status}} web.1.$(docker service ps -q --no-trunc web)':
        /^running$/,
      'docker inspect -f {{.Slot}} $(docker service ps -q web)': /^1$/,
      'echo hi >f; docker cp f web.1:/; docker cp web.1:/f g; cat g': /^hi$/,
      'docker ps -q': /^$/,
    };
    const results = await Promise.all(Object.keys(lines).map((line) => on(2, line)));
    expect(results).toMatchObject(
      Object.values(lines).map((text) => ({ code: 0, stdout: expect.stringMatching(text) })),
    );
  });

  test('a local container of the same name wins', async () => {
    const line = `docker create --name web.1 ${cluster.bed.image} >/dev/null; docker inspect -f {{.Name}} web.1; docker rm web.1`;
    expect(await on(1, line)).toMatchObject({ code: 0, stdout: '/web.1\nweb.1' });
  });

  test('kill ends the task, and the timeline has each use without its arguments', async () => {
    expect((await on(1, 'shoal exec web.2 true')).stderr).toContain('service web has no such task');
    expect(await on(3, 'docker kill web.1')).toMatchObject({ code: 0 });
    await expect
      .poll(async () => (await on(3, 'docker service ps web')).stdout, patience)
      .toContain('137');
    const { stdout } = await on(1, 'shoal timeline web');
    for (const text of [
      'asked to run cat in task web.1',
      'opened a port forward to port 81 of task web.1',
      'asked to copy files to /.* in task web.1',
      'asked to copy /f.* from task web.1',
      'asked to send signal .+ to task web.1',
    ])
      expect(stdout).toMatch(new RegExp(`user:local +user local ${text}`));
    expect(stdout).not.toContain('exit 7');
  });
}

function interactiveSteps(cluster: Cluster): void {
  test.for(['docker exec -it web.1 sh', 'shoal exec web'])(
    '%s is an interactive shell',
    async (line) => {
      const script = ['script', '-qec', `stty rows 33 cols 111; exec ${line}`, '/dev/null'];
      await using shell = new Typed(script, clientEnvironment(cluster.bed.host(1)));
      await shell.untilSaid('# ');
      await expect.poll(() => shell.say('stty size\n').stdout, patience).toContain('33 111');
      expect(await shell.say('exit 5\n').exit()).toBe(5);
    },
  );

  test('port-forward reaches an unpublished port of the task', async () => {
    await runLine(
      cluster.bed.host(1),
      `docker exec web.1 sh -c 'echo inside >/index.html; busybox httpd -p 81'`,
    );
    const command = ['shoal', 'port-forward', 'web', ':81'];
    await using forward = new Typed(command, clientEnvironment(cluster.bed.host(2)));
    await forward.untilSaid('of web.1 on n4\n');
    const address = /127\.0\.0\.1:\d+/.exec(forward.stdout)?.[0] ?? '';
    expect(await (await fetch(`http://${address}/`)).text()).toBe('inside\n');
    expect([await forward.kill('SIGINT').exit(), forward.stderr]).toEqual([0, '']);
  });
}
