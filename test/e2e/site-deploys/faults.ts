// The ways in which a deployed site breaks, and what `shoal status` must say about each.
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { expect, onTestFinished } from 'vitest';

import { selfSignedPem } from '../../lib/worker/route-certificates.ts';
import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import type { web } from './site.ts';
import { visit } from './visitor.ts';

/** One copy of the site, which is the service `STACK_NAME` and the host `NAME.test`. */
export interface Copy {
  readonly cluster: Cluster;
  readonly name: string;
  readonly service: string;
}

export interface Fault {
  readonly name: string;
  readonly what: string;
  /** A fault that breaks a whole node or takes minutes names a long test, which it shares with faults that do not disturb it. */
  readonly longTest?: string;
  /** Gives the copy a stack of its own. */
  readonly hasOwnStack?: true;
  readonly prepare?: (copy: Copy) => Promise<unknown>;
  /** Keys of the copy's Compose service. */
  readonly keys?: Parameters<typeof web>[2];
  /** Adds the service `db`, to which each request connects. */
  readonly hasDatabase?: true;
  /** The copy has this published port instead of a route. */
  readonly port?: number;
  /** The host that the client enters by. */
  readonly via?: number;
  readonly curl?: (copy: Copy) => readonly string[];
  readonly inflict: (copy: Copy) => Promise<unknown>;
  /** A line of `status`, in which SERVICE stands for the copy. Without it, Shoal must heal the fault. */
  readonly cause?: RegExp;
  /** The client fails only now and then, and `status` may take this long. */
  readonly namedWithinMs?: number;
}

const dayMs = 86_400_000;
const onN3 = { deploy: { placement: { constraints: ['node.hostname==n3'] } } };
/** A start script that outlives its server. */
const wrapped = {
  command: [
    'sh',
    '-c',
    'gunicorn --bind :8000 app:app; python3 -c "import signal; signal.pause()"',
  ],
};
const failsWith = (text: string): RegExp =>
  new RegExp(`the route of service SERVICE has failed its last \\d+ requests: .*${text}`);

async function engine({ cluster, service }: Copy, ...args: readonly string[]): Promise<void> {
  const { host, id } = await cluster.container(service);
  outputOf(await host.dockerOfEngine(...args, id));
}

/** Makes the application send a signal to gunicorn's `worker` or `master`. */
async function signal({ cluster, name }: Copy, what: string, port = 80): Promise<void> {
  await visit(cluster, name, { port, path: `/signal/${what}`, limitSeconds: 3 });
}

async function freeze(copy: Copy, worker: string, port?: number): Promise<void> {
  await engine(copy, 'kill', '--signal', 'STOP');
  await signal(copy, `worker/${worker}`, port);
}

/** Leaves code that the application runs at each start, and ends the container. */
async function spoil(copy: Copy, code: string): Promise<void> {
  await copy.cluster.exec(copy.service, `echo '${code}' > /app/start.py`);
  await engine(copy, 'kill');
}

async function createCertificate({ cluster, name }: Copy, secret: string, ageMs: number) {
  const lifetime = { nowMs: Date.now() - ageMs, validityMs: 30 * dayMs };
  const { chainPem, keyPem } = await selfSignedPem([`${name}.test`], lifetime);
  await writeFile(cluster.path('trusted.pem'), chainPem);
  await writeFile(cluster.path('secret.pem'), chainPem + keyPem);
  await cluster.must(`shoal secret create ${secret} secret.pem`);
}

/** Repairs the hosts when the test ends. */
export function afterwards(cluster: Cluster, repair: () => Promise<unknown>): void {
  onTestFinished(async () => {
    await repair();
    await cluster.swarm.settled();
  }, patience.timeout);
}

export const faults: readonly Fault[] = [
  {
    name: 'frozen',
    what: 'its processes are frozen',
    inflict: (copy) => freeze(copy, 'SIGSTOP'),
    cause: failsWith('got no answer'),
  },
  {
    name: 'paused',
    what: 'its container is paused',
    inflict: (copy) => engine(copy, 'pause'),
    cause: /task SERVICE.1 accepts no connections: its container is paused/,
  },
  {
    name: 'workerless',
    what: 'its workers are dead, and nothing starts new ones',
    inflict: (copy) => freeze(copy, 'SIGKILL'),
    cause: /task SERVICE.1 accepts no connections/,
  },
  {
    name: 'deaf',
    what: 'it stops listening',
    keys: wrapped,
    inflict: (copy) => signal(copy, 'master/SIGINT'),
    cause: /task SERVICE.1 does not listen on port 8000/,
  },
  {
    name: 'looping',
    what: 'it crashes at each start',
    // On another node it would get a new container, which is not spoiled.
    keys: onN3,
    inflict: (copy) => spoil(copy, 'os._exit(3)'),
    cause:
      /service SERVICE runs (0 of 1 task|1 of 1 task, but not steadily): .*crash loop.*non-zero exit \(3\)/,
  },
  {
    name: 'greedy',
    what: 'it runs out of memory at each start',
    keys: { ...onN3, mem_limit: '64m', memswap_limit: '64m' },
    inflict: (copy) => spoil(copy, 'kept = b"x" * 2**28'),
    cause: /service SERVICE runs (0 of 1 task|1 of 1 task, but not steadily): .*ran out of memory/,
  },
  {
    name: 'full',
    what: 'its volume is full',
    keys: { tmpfs: ['/data:size=1m'], environment: { DATA: '/data' } },
    inflict: ({ cluster, service }) =>
      cluster.exec(service, `python3 -c 'open("/data/big", "wb", 0).write(b"x" * 2**20)'`),
    cause: failsWith('got a 5xx status'),
  },
  {
    name: 'empty',
    what: 'its pages are gone',
    inflict: async ({ cluster, name, service }) => {
      await Promise.all([visit(cluster, name), visit(cluster, name)]);
      await cluster.exec(service, ': > /app/gone');
    },
    cause: failsWith('got a 4xx status for a page that worked before'),
  },
  {
    name: 'locked',
    what: 'its database refuses connections',
    hasOwnStack: true,
    hasDatabase: true,
    inflict: ({ cluster }) => cluster.exec('locked_db', 'kill -INT $(cat /app/pid)'),
    cause: failsWith('got a 5xx status'),
  },
  {
    name: 'needy',
    what: 'its database is scaled to 0',
    hasOwnStack: true,
    hasDatabase: true,
    inflict: ({ cluster }) => cluster.must('shoal service scale -d needy_db=0'),
    cause: failsWith('needy_db is scaled to 0'),
  },
  {
    name: 'zero',
    what: 'it is scaled to 0',
    hasOwnStack: true,
    inflict: ({ cluster, service }) => cluster.must(`shoal service scale -d ${service}=0`),
    cause: failsWith('found no running task; SERVICE is scaled to 0'),
  },
  {
    name: 'picky',
    what: 'no node meets its constraint any more',
    prepare: ({ cluster }) => cluster.must('shoal node update --label-add picky=yes n2'),
    keys: { deploy: { placement: { constraints: ['node.labels.picky==yes'] } } },
    inflict: ({ cluster }) => cluster.must('shoal node update --label-rm picky n2'),
    cause: /service SERVICE runs 0 of 1 task: .*no suitable node/,
  },
  {
    name: 'expired',
    what: 'its certificate has expired',
    prepare: (copy) => createCertificate(copy, 'valid', 0),
    keys: { labels: { 'shoal.http.tls': 'secret:valid' } },
    curl: ({ cluster }) => [
      '--location',
      '--cacert',
      cluster.path('trusted.pem'),
      '--connect-to',
      `:443:${cluster.bed.host(1).address}:443`,
    ],
    inflict: async (copy) => {
      await createCertificate(copy, 'old', 31 * dayMs);
      const label = '--label-add shoal.http.tls=secret:old';
      await copy.cluster.must(`shoal service update -d ${label} ${copy.service}`);
    },
    cause: /the certificate for expired.test.*expired/,
  },
  {
    name: 'stiff',
    what: 'it is frozen behind a published port',
    port: 8081,
    inflict: (copy) => freeze(copy, 'SIGSTOP', 8081),
    cause: /task SERVICE.1 accepts no connections: it is frozen/,
  },
  {
    name: 'closed',
    what: 'it stops listening behind a published port',
    port: 8082,
    keys: wrapped,
    inflict: (copy) => signal(copy, 'master/SIGINT', 8082),
    cause: /task SERVICE.1 does not listen on port 8000/,
  },
  {
    name: 'once',
    what: 'it crashes, and has no restart policy',
    keys: { restart: 'no' },
    inflict: (copy) => engine(copy, 'kill'),
    cause: /service SERVICE runs 0 of 1 task: .*the restart policy does not replace it/,
  },
  {
    name: 'removed',
    what: 'its container is removed by hand',
    inflict: (copy) => engine(copy, 'rm', '--force'),
  },
  {
    name: 'stopped',
    what: 'its container is stopped by hand',
    inflict: (copy) => engine(copy, 'stop'),
  },
  {
    name: 'unplugged',
    what: 'its container is disconnected from its network',
    inflict: async (copy) => {
      const { host, id } = await copy.cluster.container(copy.service);
      const format = '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}';
      const names = outputOf(await host.dockerOfEngine('inspect', '--format', format, id));
      await engine(copy, 'network', 'disconnect', names.split(' ')[0] ?? '');
    },
  },
  {
    name: 'shaky',
    what: 'it crashes every 45 s',
    longTest: 'slow and network faults',
    inflict: (copy) => spoil(copy, 'import threading; threading.Timer(40, os._exit, [3]).start()'),
    cause: /service SERVICE crashes about every \d+ s: .*non-zero exit \(3\)/,
    namedWithinMs: 120_000,
  },
  {
    name: 'flushed',
    what: 'the nftables rules of its entry node are flushed',
    longTest: 'slow and network faults',
    keys: onN3,
    port: 8083,
    inflict: async ({ cluster }) => {
      const { engine: inside } = cluster.bed.host(1);
      const { stdout } = await inside.exec('nft', ['list', 'tables']);
      const own = stdout.split('\n').filter((line) => line.includes('shoal'));
      expect(own).not.toEqual([]);
      await inside.exec('nft', [own.map((table) => `flush ${table}`).join('; ')]);
    },
  },
  {
    name: 'drained',
    what: 'its only suitable node is drained',
    longTest: 'a drained node',
    keys: onN3,
    inflict: async ({ cluster }) => {
      afterwards(cluster, () => cluster.must('shoal node update --availability active n3'));
      await cluster.must('shoal node update --availability drain n3');
    },
    cause: /service SERVICE runs 0 of 1 task: .*no suitable node/,
  },
  {
    name: 'dead',
    what: 'its only suitable node is dead',
    longTest: 'a dead node',
    keys: onN3,
    inflict: async ({ cluster }) => {
      afterwards(cluster, () => cluster.bed.host(3).heal());
      await cluster.bed.host(3).cutOff();
    },
    cause: /service SERVICE runs 0 of 1 task: .*n3/,
  },
  {
    name: 'halted',
    what: 'the engine of its only suitable node is stopped',
    longTest: 'a stopped engine',
    keys: onN3,
    inflict: async ({ cluster }) => {
      afterwards(cluster, () => cluster.bed.host(3).engine.start());
      await cluster.bed.host(3).engine.halt('SIGTERM');
    },
    cause: /node n3 is down: .*engine/i,
  },
  {
    name: 'cut',
    what: 'a firewall cuts the overlay path to its node',
    longTest: 'slow and network faults',
    keys: onN3,
    port: 8084,
    via: 2,
    inflict: async ({ cluster }) => {
      const { engine: inside } = cluster.bed.host(3);
      const rule = `INPUT -s ${cluster.bed.host(2).address} -p udp -j DROP`.split(' ');
      afterwards(cluster, () => inside.exec('iptables', ['-D', ...rule]));
      await inside.exec('iptables', ['-I', ...rule]);
    },
    cause: /node n[23] exchanges no container traffic with n[23]/,
  },
  {
    name: 'squatted',
    what: 'another program takes port 80 while Shoal is stopped',
    longTest: 'slow and network faults',
    via: 3,
    inflict: async ({ cluster }) => {
      const host = cluster.bed.host(3);
      await host.node.abandon();
      const server = `require('net').createServer((one) => one.destroy()).on('error', function () { this.listen(80) }).listen(80)`;
      const [program, ...args] = [...host.engine.inside, process.execPath, '-e', server];
      const squatter = spawn(program, args, { stdio: 'ignore' });
      onTestFinished(() => void squatter.kill());
      const listeners = async () =>
        (await host.engine.exec('ss', ['-Htlnp', 'sport = :80'])).stdout;
      await expect.poll(listeners, patience).toContain(`pid=${squatter.pid},`);
      await host.startDaemon();
    },
    cause: /node n3: .*port 80\/http is not served/,
  },
];
