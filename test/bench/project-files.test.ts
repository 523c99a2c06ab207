/**
 * A mounted folder of 20,000 files: the first copy against `cp -a` and a sync, and the deploy of one edit against a restart.
 * The targets are printed and never enforced. Without `SHOAL_BENCH=full`, only the first copy runs, with 200 files.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

import { EngineTreeHost } from '../../worker/volumes/platform/trees/engine-tree-host.ts';
import { outputOf, runCommand } from '../e2e/lib/clients.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { manyFiles, treeOf } from '../lib/trees.ts';
import { installClient } from './cli/install.ts';
import { median } from './cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const files = manyFiles(isFull ? 20_000 : 200);
const edited = Object.keys(files)[100];
const { signal } = new AbortController();

async function timed(work: () => unknown): Promise<number> {
  const startMs = performance.now();
  await work();
  return Math.round(performance.now() - startMs);
}

test('the first copy against cp -a and a sync', async () => {
  using scratch = fs.mkdtempDisposableSync(join(tmpdir(), 'shoal-files-'));
  const root = scratch.path;
  const volumes = { storage: async () => ({ root, securityOptions: [] }) };
  const host = new EngineTreeHost({ volumes, clock: { wallMs: Date.now } });
  const { entries } = treeOf(files);
  const times = { cp: [], ro: [], rw: [] };
  for (const version of isFull ? '123' : '1') {
    const source = { version, load: async () => entries };
    const directory = `${root}/${version}/data`;
    fs.mkdirSync(directory, { recursive: true });
    times.ro.push(await timed(() => host.cached(source, signal)));
    times.rw.push(await timed(() => host.updateCopy({ directory }, source, signal)));
    times.cp.push(
      await timed(() => execFileSync('sh', ['-ec', 'cp -a $0 $0.cp; sync -f $0', directory])),
    );
    expect(fs.readFileSync(join(directory, edited), 'utf8')).toBe(files[edited]);
  }
  for (const mode of ['ro', 'rw'])
    process.stdout.write(
      `first copy, ${mode}: ${times[mode].join(', ')} ms; cp ${times.cp.join(', ')} ms; ratio ${(median(times[mode]) / median(times.cp)).toFixed(2)}, target 2\n`,
    );
});

/** The bytes of the manager's trees, of the worker's writes to disk, and of the worker's traffic. */
function countsOf([
  manager,
  {
    node: { pid },
  },
]): number[] {
  const read = (name) => fs.readFileSync(`/proc/${pid}/${name}`, 'utf8');
  const rows = [...read('net/dev').matchAll(/(?<!lo): *(\d+)(?: +\d+){7} +(\d+)/g)];
  const sent = rows.reduce((sum, row) => sum + Number(row[1]) + Number(row[2]), 0);
  const sizes = fs
    .globSync(`${manager.node.dataRoot}/**/trees/*`)
    .map((one) => fs.statSync(one).size);
  return [
    sizes.reduce((sum, size) => sum + size, 0),
    Number(/^write_bytes: (\d+)/m.exec(read('io'))[1]),
    sent,
  ];
}

test.for(isFull ? [20_000] : [])(
  'one edit of %i files against a restart',
  { timeout: 600_000 },
  async () => {
    using scratch = fs.mkdtempDisposableSync(join(tmpdir(), 'shoal-files-'));
    const shoal = await installClient(scratch.path);
    const project = join(scratch.path, 'project');
    await using bed = await Testbed.start({ hosts: 2, withDaemons: false });
    const [manager, worker] = bed.hosts;
    for (const host of bed.hosts) {
      host.node.program = shoal;
      await host.startDaemon();
      await loadBusyboxImage(host.engine.socketPath);
    }
    await Swarm.form(shoalSwarm, [manager], [worker]);
    const write = (path, text) => {
      fs.mkdirSync(dirname(join(project, path)), { recursive: true });
      fs.writeFileSync(join(project, path), text);
    };
    for (const [path, text] of Object.entries(files)) write(`src/${path}`, text);
    const docker = async (...args) => outputOf(await worker.dockerOfEngine(...args));
    const timeOf = async (id, field) =>
      Date.parse(await docker('inspect', '-f', `{{.State.${field}}}`, id));
    for (const mode of ['rw', 'ro']) {
      const running = () => docker('ps', '-q', '-f', `name=${mode}_web`);
      const deploy = async (what: string, text: string): Promise<number> => {
        const web = {
          image: busyboxImage,
          pull_policy: 'never',
          command: ['sleep', '3600'],
          stop_signal: 'SIGKILL',
          environment: { WHAT: what },
          volumes: [`./src:/app:${mode}`],
          deploy: {
            update_config: { order: 'stop-first', monitor: '1s' },
            placement: { constraints: ['node.role==worker'] },
          },
        };
        write('compose.yaml', JSON.stringify({ name: mode, services: { web } }));
        write(`src/${edited}`, mode + text);
        const old = await running();
        const before = countsOf(bed.hosts);
        const startMs = Date.now();
        const command = ['env', '-C', project, shoal, 'deploy', '--yes', '--no-checkpoint'];
        outputOf(await runCommand(command, { SHOAL_HOST: `unix://${manager.node.socketPath}` }));
        const [stored, written, sent] = countsOf(bed.hosts).map((count, index) =>
          ((count - before[index]) / 1e6).toFixed(2),
        );
        const id = await running();
        expect(await docker('exec', id, 'cat', `/app/${edited}`)).toBe(mode + text);
        const upMs = await timeOf(id, 'StartedAt');
        process.stdout.write(
          `${what}, ${mode}: runs after ${upMs - startMs} ms; manager stored ${stored} MB, worker wrote ${written} MB, ${sent} MB between them\n`,
        );
        return old === '' ? 0 : upMs - (await timeOf(old, 'FinishedAt'));
      };
      await deploy('first deploy', '1');
      const restartMs = await deploy('restart', '1');
      const editMs = await deploy('edit', '22');
      process.stdout.write(
        `down, ${mode}: ${editMs} ms for an edit, ${restartMs} ms for a restart; target ${restartMs + 2000} ms\n`,
      );
    }
  },
);
