import { mkdir, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const project = `services:
  web:
    build: app
    image: app
    entrypoint: [busybox, httpd, -f, -p, '80', -h, /site]
    stop_grace_period: 0s
    shm_size: 128m
    cap_add: [CHOWN]
    volumes: ['cache:/cache', './site:/site:ro', './data:/data', '/etc/localtime:/etc/localtime:ro']
    secrets: [key]
    deploy:
      labels: { shoal.http.host: shop.test }
      update_config: { monitor: 1s }
volumes:
  cache:
secrets:
  key: { file: ./key }
`;
const greedy = `services:
  web:
    cap_add: [NET_ADMIN]
    networks: [proxy]
networks:
  proxy: { external: true }
`;

/** A pipeline and an admin take turns on one project. Both build on the first host's engine, and the pipeline talks to the third host. */
export function admitSteps(cluster: Cluster): void {
  const address = () => `${cluster.bed.host(3).address}:2376`;
  let token = '';
  const inPipeline = (line: string): string =>
    `SHOAL_HOST=tcp://${address()} SHOAL_TOKEN=${token} SHOAL_CA_FILE=ca.pem ${cluster.outside(line)} 2>&1`;
  const read = () =>
    cluster.exec('shop_web', 'cat /code /site/index.html /data/rows /run/secrets/key');

  beforeAll(async () => {
    await cluster.bed.host(3).stop();
    await cluster.bed.host(3).startDaemon({ '--api-addr': address() });
    await cluster.swarm.settled();
    await loadBusyboxImage(cluster.bed.host(1).engine.socketPath);
    for (const folder of ['app', 'site', 'data'])
      await mkdir(cluster.path(`shop/${folder}`), { recursive: true });
    const files = {
      'compose.yaml': project,
      'more.yaml': greedy,
      'app/Dockerfile': `FROM ${busyboxImage}\nCOPY code /\n`,
      'app/code': 'one ',
      'site/index.html': 'page ',
      'data/rows': 'rows ',
      '.gitignore': 'data\n',
      key: 'key',
    };
    for (const [path, text] of Object.entries(files))
      await writeFile(cluster.path(`shop/${path}`), text);
    await cluster.must('git init -q; git add .; shoal ca >ca.pem', 'shop');
    token = await cluster.must('shoal token create -q --role operator --stack shop shop-ci');
  });
  afterAll(() => cluster.must('shoal stack rm --yes --volumes shop'));

  test('a refusal names the keys and the grant before anything is built', async () => {
    const output = await cluster.refusal(
      inPipeline('shoal deploy -y -f compose.yaml -f more.yaml'),
      'shop',
    );
    expect(output).toMatch(/web: cap_add: .*web: networks: .*--grant network:proxy/s);
    expect(output).not.toContain('building');
  });

  test('the pipeline and an admin take turns', async () => {
    await cluster.must(inPipeline('shoal deploy -y'), 'shop');
    expect(await read()).toBe('one page rows key');
    expect(await cluster.must('shoal deploy -y 2>&1', 'shop')).toContain('up to date');
    await cluster.must('printf "two " | tee app/code >site/index.html; shoal deploy -y', 'shop');
    expect(await cluster.must(inPipeline('shoal deploy -y'), 'shop')).toContain('up to date');
    await cluster.must(
      inPipeline('shoal stack rollback -y shop; shoal service update -d --label-add a=b shop_web'),
      'shop',
    );
    expect(await read()).toBe('one page rows key');
    expect((await cluster.bed.host(3).dockerOfEngine('images', '-q', 'app')).stdout).toBe('');
  });

  test('a bad archive gets its reason', async () => {
    const url = `https://${address()}/shoal/stacks/shop/images?tag=app&id=sha256:${'0'.repeat(64)}`;
    const send = `curl -sS --noproxy '*' --cacert ca.pem -H "Authorization: Bearer $SHOAL_TOKEN" -w '%{http_code}' --data-binary @- '${url}'`;
    expect(await cluster.must(inPipeline(`docker save app | ${send}`), 'shop')).toMatch(
      /holds another image.*400/s,
    );
  });
}
