import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const files = {
  Dockerfile: `FROM ${busyboxImage}\nVOLUME /own\nCMD ["sh", "-c", "echo 1 >/data/x; exec sleep 9999"]\n`,
  'key.txt': 'secret',
  'compose.yaml': `
services:
  web:
    build: .
    stop_grace_period: 1s
    secrets: [key]
    volumes: ["data:/data", "old:/old", "lent:/lent"]
    deploy: { placement: { constraints: [node.hostname == n3] } }
secrets: { key: { file: key.txt } }
volumes: { data: {}, old: {}, lent: {} }
`,
};

export function previewSteps(cluster: Cluster): void {
  const third = () => cluster.bed.host(3);
  const engine = async (...args) => outputOf(await third().dockerOfEngine(...args));
  const volumes = async () => (await engine('volume', 'ls', '-qf', 'name=pr-42')).split('\n');
  const address = () => `${third().address}:2376`;
  const inCi = (line) =>
    cluster.must(
      `SHOAL_HOST=tcp://${address()} SHOAL_TOKEN=$(cat ../pr.token) SHOAL_CA_FILE=../ca.pem ${cluster.outside(line)} 2>&1`,
      'preview',
    );

  test('the plan and "stack ls" say what expires', async () => {
    await third().stop();
    await third().startDaemon({ '--api-addr': address() });
    await cluster.swarm.settled();
    await cluster.must(
      "shoal ca >ca.pem; shoal token create -q --role operator --stack 'pr-*' --grant volume:pr-42_old pr >pr.token",
    );
    await mkdir(cluster.path('preview'));
    for (const [name, text] of Object.entries(files))
      await writeFile(cluster.path(`preview/${name}`), text);
    for (const host of [cluster.bed.host(1), third()])
      await loadBusyboxImage(host.engine.socketPath);
    await engine('run', '--rm', '-v', 'pr-42_old:/old', busyboxImage, 'mkdir', '/old/precious');
    const said = await inCi('shoal deploy pr-42 --expires 3d --yes');
    expect(said).toContain('volume pr-42_data is deleted then');
    expect(said).toContain('volume pr-42_old stays: it existed before');
    expect(await cluster.must('shoal stack ls')).toMatch(/pr-42 .* in [23] days/);
    expect(await volumes()).toHaveLength(4);
    await engine('create', '--name=borrower', '-v', 'pr-42_lent:/lent', busyboxImage);
  }, 180_000);

  test('the removal outlasts its node and its leader, and keeps the data of others', async () => {
    await inCi('shoal deploy pr-42 --expires 10s --yes');
    await third().kill();
    await expect
      .poll(() => cluster.run('shoal stack ls'), patience)
      .toMatchObject({ stdout: expect.stringMatching(/pr-42 +0 .*removing/) });
    expect(await volumes()).toHaveLength(4);
    for (const host of [cluster.bed.host(1), cluster.bed.host(2)]) await host.kill();
    await Promise.all(cluster.bed.hosts.map((host) => host.startDaemon()));
    await expect.poll(() => cluster.must('shoal stack ls'), patience).not.toContain('pr-42');
    expect(await volumes()).toEqual(['pr-42_lent', 'pr-42_old']);
    expect(await cluster.must('shoal secret ls; shoal network ls; shoal image ls')).not.toContain(
      'pr-42',
    );
    expect(await cluster.must('shoal timeline')).toContain('these volumes were kept: pr-42_lent');
    await engine('rm', 'borrower');
    await cluster.must('shoal stack rm --volumes --yes pr-42');
  }, 240_000);

  fixedNameStep(cluster);
}

function fixedNameStep(cluster: Cluster): void {
  test('a preview gets its own volume for a fixed name', async () => {
    const web = {
      image: busyboxImage,
      command: ['sh', '-c', 'echo ${COMPOSE_PROJECT_NAME} >>/data/log; exec sleep 9999'],
      stop_grace_period: '0s',
      volumes: ['data:/data'],
      deploy: { placement: { constraints: ['node.hostname==n1'] } },
    };
    await loadBusyboxImage(cluster.bed.host(1).engine.socketPath);
    await mkdir(cluster.path('gallery'));
    const project = { services: { web }, volumes: { data: { name: 'uploads' } } };
    await writeFile(cluster.path('gallery/compose.yaml'), JSON.stringify(project));
    const must = (line) => cluster.must(line, 'gallery');
    await must('shoal deploy; shoal deploy pr-7 --expires 1h');
    expect(await must('shoal compose -p pr-7 run --rm web cat /data/log </dev/null')).toBe('pr-7');
    expect(await must('shoal stack keep pr-7; shoal deploy pr-7')).toContain('up to date');
    await must('shoal stack rm --volumes --yes pr-7');
    expect(await cluster.exec('gallery_web', 'cat /data/log')).toBe('gallery');
    await must('shoal stack rm --volumes --yes gallery');
  }, 180_000);
}
