import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { callSocket } from '../../../deploy/quickstart/socket-http.ts';
import type { Host } from '../../integration/testbed/host.ts';

interface Member {
  readonly name: string;
  readonly host: Host;
  readonly peer: string;
  readonly socketPath: string;
}

/**
 * The baseline for durable writes: one etcd member on each manager host. Like the managers, the
 * members use the hosts' network and serve clients on a unix socket.
 */
export class EtcdCluster implements AsyncDisposable {
  readonly targets: readonly { readonly socketPath: string }[];
  readonly #members: ChildProcess[];
  readonly #directory: string;

  private constructor(directory: string, members: readonly Member[]) {
    this.#directory = directory;
    this.targets = members.map(({ socketPath }) => ({ socketPath }));
    const all = members.map(({ name, peer }) => `${name}=${peer}`).join(',');
    this.#members = members.map((member) => startMember(member, directory, all));
  }

  static async start(hosts: readonly Host[]): Promise<EtcdCluster> {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-etcd-'));
    const members = hosts.map((host) => {
      const { name, address } = host;
      // etcd names a unix socket `host:port` and creates it in its working directory.
      const socketPath = join(directory, `${name}:2379`);
      return { name, host, peer: `http://${address}:2380`, socketPath };
    });
    const cluster = new EtcdCluster(directory, members);
    try {
      await cluster.#ready();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#members) {
      if (member.exitCode !== null) continue;
      const ended = once(member, 'exit');
      member.kill('SIGKILL');
      await ended;
    }
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #ready(): Promise<void> {
    for (let attempt = 0; attempt < 200; attempt += 1) {
      const answers = await Promise.all(
        this.targets.map(async ({ socketPath }) => {
          const call = { socketPath, method: 'GET', path: '/health', limitMs: 1000 };
          const answer = await callSocket(call).catch(() => undefined);
          return answer?.text.includes('true') === true;
        }),
      );
      if (answers.every(Boolean)) return;
      await sleep(100);
    }
    throw new Error('etcd does not become ready');
  }
}

function startMember(
  { name, host, peer, socketPath }: Member,
  directory: string,
  all: string,
): ChildProcess {
  const [program = '', ...prefix] = host.engine.inside;
  const command = ['env', `--chdir=${directory}`, 'etcd'];
  const client = `unix://${basename(socketPath)}`;
  const args = [
    `--name=${name}`,
    `--data-dir=${join(directory, name)}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--initial-cluster=${all}`,
    '--initial-cluster-state=new',
    '--quota-backend-bytes=8000000000',
    '--logger=zap',
    '--log-level=error',
  ];
  return spawn(program, [...prefix, ...command, ...args], { stdio: 'ignore' });
}
