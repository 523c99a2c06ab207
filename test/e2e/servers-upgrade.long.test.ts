/** `shoal cluster upgrade` on servers that run the Debian package of the previous release, in a cluster that was made by hand. */
import { globSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { packageVersion } from '../../common/platform/package-version.ts';
import { Servers } from '../integration/testbed/servers.ts';
import { releases, unpackRelease } from '../lib/releases.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { eventually } from './lib/shoal-node.ts';
import { installOnLaptop } from './servers/laptop.ts';
import {
  createWeb,
  createWriter,
  diaries,
  runTimed,
  shoalOn,
  underTraffic,
} from './servers/rolling.ts';

const limitMs = 900_000;
let bed: Servers;

/** Builds the previous release's package. @returns its path on the servers */
async function buildOldPackage(): Promise<string> {
  const sources = join(bed.home, 'old');
  const directory = join(bed.share, 'old');
  await mkdir(sources);
  const build = [
    unpackRelease(releases[0], sources),
    join(sources, 'deploy/package/main.ts'),
    directory,
  ];
  outputOf(await runCommand(build, {}, limitMs));
  return `/mnt/share/old/${globSync('*.deb', { cwd: directory }).join()}`;
}

beforeAll(async () => {
  bed = await Servers.start([1, 2, 3, 4].map(() => ({ hasEngine: true })));
  const [file] = await Promise.all([buildOldPackage(), installOnLaptop(bed)]);
  await Promise.all(
    bed.all.map(async (server) => {
      await server.must('apt-get install -qy --no-install-recommends "$1"', file);
      const serves = async () => (await server.shoal('status')).code === 0 || undefined;
      await eventually(`${server.name} serves`, serves, 60_000);
    }),
  );
  const first = bed.server(1);
  await first.must('shoal init --advertise-addr "$1"', first.address);
  for (const server of bed.all.slice(1)) {
    const token = await first.must(
      'shoal join-token -q "$1"',
      server.name === 's4' ? 'worker' : 'manager',
    );
    await server.must('shoal join --token "$1" "$2"', token, `${first.address}:2377`);
  }
  await shoalOn(bed, 'context', 'create', 'old', `ssh://${first.destination}`);
  await shoalOn(bed, 'context', 'use', 'old');
  await createWeb(bed);
  await createWriter(bed, 'legacy', '--label', 'shoal.volumes=per-node');
}, limitMs);

afterAll(() => bed[Symbol.asyncDispose]());

describe('a cluster of the previous release', { timeout: limitMs }, () => {
  test('is upgraded without a failed request or a restarted container, though a daemon is away for 45 s', async () => {
    const containers = () => Promise.all(bed.all.map((server) => server.must('docker ps -q')));
    const before = await containers();
    // The previous release still leads while s2 and s3 restart, and one of them runs a replica of web.
    const hasWeb = (await bed.server(2).must('docker ps -qf name=web')) !== '';
    const slow = bed.server(hasWeb ? 2 : 3);
    const units = '/run/systemd/system/shoal.service.d';
    await slow.must(
      `mkdir -p ${units}; printf '[Service]\\nExecStartPre=/bin/sleep 45\\n' >${units}/slow.conf; systemctl daemon-reload`,
    );
    const run = await underTraffic(bed, () => runTimed(bed, ['cluster', 'upgrade', '--yes']));
    expect(run).toMatchObject({ code: 0, failures: [] });
    expect(run.fewestRequests).toBeGreaterThan(100);
    expect(run.text.match(/s\d(?=: installing)/g)).toEqual(['s2', 's3', 's1', 's4']);
    expect(await containers()).toEqual(before);
    await slow.must(`rm ${units}/slow.conf; systemctl daemon-reload`);
    const heartbeat = '{{.Swarm.Cluster.Spec.Dispatcher}} {{.Swarm.Cluster.Spec.Labels}}';
    expect(await slow.must('docker -H unix:///run/shoal.sock info -f "$1"', heartbeat)).toBe(
      '{5s} map[]',
    );
    const nodes = await shoalOn(bed, 'node', 'ls');
    expect(nodes.split(` ${packageVersion()}`)).toHaveLength(5);
    expect(await shoalOn(bed, 'cluster', 'upgrade')).toContain('all run Shoal');
  });

  test('keeps an earlier service, whose volume has no home, with its data over a reboot', async () => {
    const [log = ''] = await diaries(bed, 'legacy');
    const command = ['cluster', 'reboot', '--yes', '--node', log.slice(0, 2)];
    expect(await underTraffic(bed, () => runTimed(bed, command))).toMatchObject({
      code: 0,
      failures: [],
    });
    expect(await diaries(bed, 'legacy')).toEqual([`${log.slice(0, 2)}: start stop start`]);
  });
});
