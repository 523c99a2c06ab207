import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { groupProblems } from '../../../proto/http/problem-groups.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import type { SlowCluster } from './cluster.ts';

/** Restarts the engine of the last host. All databases but two have a web that depends on them. */
export function recoverySteps(cluster: SlowCluster, databases = 4): void {
  test('a restarted engine starts databases first, and is one cause', async () => {
    const manager = cluster.bed.host(1);
    const worker = cluster.bed.hosts.at(-1);
    const engine = async (...words: string[]) => outputOf(await worker.dockerOfEngine(...words));
    const shoal = async (line: string) => {
      const { program, socketPath } = manager.node;
      const variables = { SHOAL_HOST: `unix://${socketPath}`, COMPOSE_FILE: file };
      return outputOf(await runCommand([program, ...line.split(' ')], variables, 300_000));
    };
    const image = `${cluster.bed.image.split('/')[0]}/recovery`;
    await loadBusyboxImage(worker.engine.socketPath);
    await engine('tag', busyboxImage, image);
    await engine('push', image);
    const file = join(manager.node.directory, 'recovery.yaml');
    await writeFile(file, JSON.stringify(projectOf(image, worker.name, databases)));
    await using _stack = {
      [Symbol.asyncDispose]: async () => {
        await shoal('stack rm --volumes --yes back');
      },
    };
    await shoal('deploy --yes');
    const running = async () => (await engine('ps', '-qf', 'name=back_')).match(/\w+/g) ?? [];
    const ids = await running();

    await worker.engine.halt('SIGTERM');
    await worker.engine.start();
    const backMs = Date.now();
    const kinds = new Set<string>();
    const look = async () => {
      const groups = groupProblems(JSON.parse(await shoal('status --json')).Problems);
      for (const { cause, effects } of groups) {
        kinds.add(cause.Kind);
        console.log(`${Date.now() - backMs} ms: ${cause.Cause} (${effects.length} effects)`);
      }
      return groups.length === 0 && (await running()).length === ids.length;
    };
    await expect.poll(look, { timeout: 180_000, interval: 1000 }).toBe(true);

    const lines = await engine('inspect', '-f', '{{.Name}} {{.State.StartedAt}}', ...ids);
    const starts = [...lines.matchAll(/back_(\w+)\S* (\S+)/g)]
      .map(([, name, time]) => [name, Date.parse(time) - backMs] as const)
      .toSorted((left, right) => left[1] - right[1]);
    console.log(`healthy after ${Date.now() - backMs} ms; starts: ${starts.join(' ')}`);
    const order = starts.map(([name]) => name);
    expect(order).toHaveLength(2 * databases - 2);
    expect(order.filter((name, at) => order.indexOf(name.replace('web', 'db')) > at)).toEqual([]);
    expect([...kinds].filter((kind) => kind !== 'node-down')).toEqual(['node-recovering']);
  });
}

function projectOf(image: string, node: string, databases: number): object {
  const service = (script: string, exitCode: number) => ({
    image,
    entrypoint: ['sh', '-c', `trap 'exit ${exitCode}' TERM; ${script}; sleep 9999 & wait`],
    deploy: { placement: { constraints: [`node.hostname==${node}`] } },
  });
  const project = { name: 'back', services: {}, volumes: {} };
  for (let at = 0; at < databases; at += 1) {
    project.volumes[`data${at}`] = {};
    project.services[`db${at}`] = {
      ...service(': > /up; sleep 4; echo > /up', 0),
      volumes: [`data${at}:/data`],
      healthcheck: { test: ['CMD', 'sh', '-c', 'test -s /up'], interval: '8s' },
    };
    const condition = at % 2 === 0 ? 'service_healthy' : 'service_started';
    const web = { ...service(':', 143), depends_on: { [`db${at}`]: { condition } } };
    if (at >= 2) project.services[`web${at}`] = web;
  }
  return project;
}
