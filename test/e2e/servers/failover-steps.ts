import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf } from '../lib/clients.ts';
import type { SharedServers } from './cluster.ts';

type Shell = (script: string) => Promise<string>;

const slowly = { timeout: 90_000, interval: 2000 };
const project = {
  Dockerfile: `FROM ${busyboxImage}\nCOPY text /\nCMD ["sh", "-c", "while :; do echo $((n += 1)); sleep 0.5; done"]\n`,
  'compose.yaml':
    'services:\n  app: { build: ., stop_signal: KILL, deploy: { placement: { constraints: [node.hostname==s3] } } }\n',
  text: 'first\n',
};

/** Needs three managers from `cluster up`, with the context `s1`, and ufw on s2. It leaves all three running. */
export function failoverSteps(servers: SharedServers): void {
  const sh: Shell = async (script) =>
    outputOf(
      await servers.bed.laptop(
        'env',
        'DOCKER_HOST=unix:///nonexistent',
        'sh',
        '-ec',
        `cd; ${script}`,
      ),
    );
  const allReachable = async () => {
    await expect
      .poll(
        () => servers.bed.server(3).must('shoal node ls | grep -cE "Ready.*(Reachable|Leader)"'),
        slowly,
      )
      .toBe('3');
  };

  describe('a context is the cluster', { timeout: 240_000 }, () => {
    test('new contexts learn the managers, and name one without the remote API', async () => {
      for (const server of [servers.bed.server(1), servers.bed.server(3)]) {
        await server.must(
          'echo SHOAL_API_ADDR=0.0.0.0:2376 >>/etc/default/shoal; systemctl restart shoal',
        );
        await allReachable();
      }
      const { address } = servers.bed.server(1);
      expect(await sh(`shoal context create mate ssh://root@${address} 2>&1`)).toContain('3 of 3');
      await sh('shoal token create --role admin --bundle bundle laptop');
      expect(
        await sh(`shoal context create tls tcp://${address}:2376 --bundle bundle 2>&1`),
      ).toContain('cannot fail over to s2');
    });

    test('history and timeline name the ssh user', async () => {
      await mkdir(join(servers.bed.home, 'count'));
      for (const [name, text] of Object.entries(project))
        await writeFile(join(servers.bed.home, 'count', name), text);
      expect(await sh('cd count; shoal deploy --yes >&2; shoal stack history count')).toContain(
        'ssh:admin',
      );
      expect(await sh('shoal timeline')).toContain('user:ssh:admin');
    });

    test('ufw limit admits a series of commands, whose pipes close', async () => {
      const server = servers.bed.server(2);
      await server.must('ufw limit ssh');
      const script = `for n in $(seq 8); do shoal -H ssh://${server.destination} node ls -q 2>&1 | cat; done`;
      expect((await sh(script)).match(/^\w+$/gm)).toHaveLength(24);
      await server.must('ufw allow ssh');
    });

    outageSteps(servers, sh);

    test('the first manager comes back', async () => {
      await servers.bed.server(1).powerOn();
      await allReachable();
      await sh('shoal stack rm count; shoal service rm slow');
    });
  });
}

function outageSteps(servers: SharedServers, sh: Shell): void {
  test('waiting commands go on when their manager loses power', async () => {
    // This leaves an idle connection to the dying host.
    await sh('shoal --context mate node ls');
    const follow = (name: string) =>
      sh(`shoal --context ${name} service logs -f --raw count_app >${name}.log & logs=$!
        while [ ! -e end ] && kill -0 $logs; do sleep 1; done; kill $logs; cat ${name}.log`);
    const logs = Promise.all(['s1', 'tls'].map(follow));
    const create =
      sh(`shoal service create --name slow --constraint node.hostname==s3 --stop-signal KILL \
      --update-monitor 25s --entrypoint sleep ${busyboxImage} 9999 >create.log 2>&1; cat create.log`);
    await sh(
      'for n in $(seq 120); do [ -s s1.log ] && [ -s tls.log ] && grep -q overall create.log && break; sleep 0.5; done',
    );
    await servers.bed.server(1).powerOff();
    const before = Number(await sh('wc -l <s1.log'));
    const report = await create.catch(String);
    await sh(
      `for n in $(seq 60); do grep -qx ${before + 21} s1.log && grep -qx ${before + 21} tls.log && break; sleep 1; done; touch end`,
    );
    expect(report).toMatch(/Using the manager at.*converged/s);
    for (const log of await logs) {
      const numbers = log.split('\n').map(Number);
      expect(numbers).toEqual(numbers.map((_, index) => index + 1));
      expect(numbers.length).toBeGreaterThan(before + 20);
    }
  });

  test('the dead manager costs time once', async () => {
    // A command that had waited for ssh's time limit would quote ssh.
    expect(await sh('shoal --context mate node ls 2>&1')).toContain('no response');
    expect(await sh('shoal --context mate node ls 2>&1')).not.toContain(
      servers.bed.server(1).address,
    );
  });

  test.each(['s1', 'tls'])(
    'with the first manager off, the verbs work in context %s',
    async (name) => {
      const shoal = `shoal --context ${name}`;
      expect(await sh(`${shoal} status`)).toMatch(/s1.*down/i);
      await sh(`cd count; echo ${name} >text; ${shoal} deploy --yes`);
      expect(await sh(`${shoal} exec count_app cat /text`)).toBe(name);
    },
  );

  test('so do the verbs of cluster, and a list of addresses', async () => {
    const [first, , third] = servers.bed.all.map(({ destination }) => destination);
    expect(await sh(`shoal cluster up --context s1 --plan ${third}`)).toContain(
      'The cluster s1 of context "s1"',
    );
    await sh('shoal --context mate cluster upgrade --plan --skip s1');
    expect(await sh(`SHOAL_HOST=ssh://${first},ssh://${third} shoal node ls -q | wc -l`)).toBe('3');
  });

  test('leave does not go to another node', async () => {
    expect(await sh('! shoal leave --force 2>&1')).toContain('acts on one node');
  });
}
