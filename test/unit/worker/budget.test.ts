/**
 * Holds the work of one worker to a budget: for its start, an idle minute, and a peer's join. The
 * manager and the peers are scripted. Every peer runs a task with a published port.
 */
import { expect, onTestFinished, test } from 'vitest';

import { seededRandom } from '../../../common/pure/random.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { endpointMessages } from '../../../manager/agents/dispatcher/endpoint-messages.ts';
import { newNetworkUpdate, newSessionMessage } from '../../../proto/gen/dispatcher.ts';
import { decodePeerReport, encodePeerReport } from '../../../proto/gen/node.ts';
import { encodeEcho } from '../../../worker/dataplane/liveness/path-echo.ts';
import { startWorker } from '../../../worker/worker.ts';
import { drive } from '../../lib/drive.ts';
import { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import { KeptLog } from '../../lib/fakes/kept-log.ts';
import { FakeKernel } from '../../lib/fakes/kernel/fake-kernel.ts';
import { MemoryDisk } from '../../lib/fakes/memory-disk.ts';
import { MemoryFiles } from '../../lib/fakes/memory-files.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';
import {
  memberOf,
  overlay,
  publishing,
  serviceOf,
  topologyOf,
} from '../../lib/worker/network-fixture.ts';

const ingress = overlay('ingress', 49, { ingress: true });
const nothing = { wakeUps: 0, programs: 0, engineCalls: 0, probes: 0, datagrams: 0, messages: 0 };
/** Among 100 nodes. The start counts 10 s, and the join 0.5 s. */
const budgets = {
  start: { wakeUps: 45, programs: 75, engineCalls: 15, probes: 300, datagrams: 1000, messages: 12 },
  idle: { wakeUps: 165, programs: 20, engineCalls: 18, probes: 400, datagrams: 90, messages: 12 },
  join: { wakeUps: 3, programs: 3, engineCalls: 0, probes: 6, datagrams: 4, messages: 1 },
};
const done = async () => undefined;

function clusterOf(nodes: number) {
  const topology = topologyOf([ingress], nodes);
  return { ...topology, peers: topology.peers.map((peer) => ({ ...peer, provesPaths: true })) };
}

class CountedWorker {
  clock = new VirtualClock();
  random = seededRandom(1);
  engine = new FakeEngine({ clock: this.clock, random: this.random, hostname: 'n1', images: [] });
  kernel = new FakeKernel({ engine: this.engine, address: '10.99.0.1' });
  counts = { ...nothing };
  readonly #updates = [];
  readonly #updated = new Wakeup();
  #wokenAtMs = -1;

  async start(nodes: number) {
    const { clock, random } = this;
    const tasks = Array.from({ length: nodes - 1 }, (_, at) =>
      memberOf(at + 2, at + 12, [ingress]),
    );
    const put = [publishing(serviceOf(200, [], tasks), 8000, 80)];
    this.send({ complete: true, topology: clusterOf(nodes), put });
    const status = { running: true, failures: [] };
    const starting = startWorker({
      ...this.#countedPorts(),
      nodeId: 'node1',
      hostname: 'n1',
      peerSockets: this.#peers(),
      publishedPorts: {
        apply: async () => status,
        status: () => status,
        nextTraffic: (_, signal) => new Wakeup().next(signal),
      },
      serviceNames: { namesSink: () => ({ apply: done }) },
      disk: new MemoryDisk({ random, clock }),
      probeDisks: done,
      files: new MemoryFiles(),
      directory: '/worker',
      random,
      log: new KeptLog(),
      hostFiles: { read: () => '', stamp: () => '', watch: () => new DisposableStack() },
      hostNetworks: { read: () => [], lastRead: () => [], interfaceWithin: () => undefined },
      connect: async () => this.#manager(),
      describe: (description) => ({ ...description, dataPathAddress: '10.99.0.1' }),
    });
    const agent = await drive(clock, starting);
    onTestFinished(() => drive(clock, agent[Symbol.asyncDispose]()));
  }

  send(update) {
    this.#updates.push(newNetworkUpdate(update));
    this.#updated.notify();
  }

  /** Lets time pass. @returns the counts since the last call */
  async after(seconds: number) {
    await this.clock.advance(seconds * 1000);
    const { counts } = this;
    this.counts = { ...nothing };
    return counts;
  }

  #counted(kind: keyof typeof nothing, call) {
    return (...args) => {
      this.counts[kind] += 1;
      return call(...args);
    };
  }

  #countedPorts() {
    const { clock, engine, kernel } = this;
    // Timers that are due together wake the process once.
    const sleep = async (durationMs, signal) => {
      await clock.sleep(durationMs, signal);
      if (clock.nowMs() - this.#wokenAtMs >= 1) this.counts.wakeUps += 1;
      this.#wokenAtMs = clock.nowMs();
    };
    const get = (_, name) => this.#counted('engineCalls', engine[name].bind(engine));
    return {
      clock: { nowMs: () => clock.nowMs(), wallMs: () => clock.wallMs(), sleep },
      engine: new Proxy(engine, { get }),
      commands: {
        run: this.#counted('programs', kernel.run.bind(kernel)),
        follow: this.#counted('programs', (_, _printed, signal) => new Wakeup().wait(signal)),
      },
    };
  }

  /** A peer answers probes and echoes, and sends a report for each that it gets. */
  #peers() {
    const { clock } = this;
    const answer = (report) =>
      report.echo
        ? encodeEcho({ ...report.echo, isReply: true })
        : encodePeerReport({ ...report, wantsReply: false });
    return {
      probe: this.#counted('probes', (_, ended) => clock.schedule(1, () => ended('answered'))),
      open: async (receive) => ({
        send: this.#counted('datagrams', (to, bytes) =>
          clock.schedule(1, () => receive(to, answer(decodePeerReport(bytes)))),
        ),
        [Symbol.dispose]: () => undefined,
      }),
    };
  }

  #manager() {
    return {
      unary: this.#counted('messages', async (method) => method.decodeResponse(new Uint8Array())),
      serverStream: this.#counted('messages', ({ name }, _, { signal }) =>
        this.#stream(name, signal),
      ),
    };
  }

  async *#stream(name: string, signal: AbortSignal) {
    if (name.endsWith('/session'))
      yield newSessionMessage({ sessionId: 's', heartbeatPeriodMs: 5000 });
    if (!name.endsWith('/endpoints')) await new Wakeup().wait(signal);
    for (let version = 1; !signal.aborted; version += 1) {
      await this.#updated.wait(signal);
      for (const update of this.#updates.splice(0))
        yield* endpointMessages(update, { appliesTo: version - 1, version });
    }
  }
}

async function countsAmong(nodes: number) {
  const worker = new CountedWorker();
  await worker.start(nodes);
  const start = await worker.after(10);
  await worker.after(61);
  const idle = await worker.after(60);
  worker.send({ topology: clusterOf(nodes + 1) });
  const join = await worker.after(0.5);
  const written = worker.kernel.traces();
  // A full pass must find nothing that the join has left out.
  await worker.after(60);
  expect(worker.kernel.traces()).toEqual(written);
  return { start, idle, join };
}

test('a worker keeps to its budgets, and does no more among 100 nodes than among 10', async () => {
  const few = await countsAmong(10);
  const many = await countsAmong(100);
  for (const [phase, budget] of Object.entries(budgets)) {
    for (const [kind, most] of Object.entries(budget))
      expect.soft(many[phase][kind], `${phase}: ${kind}`).toBeLessThanOrEqual(most);
  }
  // Each of the six reports goes to ten peers, and the small cluster has only nine.
  expect(many.idle).toEqual({ ...few.idle, datagrams: few.idle.datagrams + 6 });
  expect(many.join).toEqual(few.join);
  expect(many.join.programs).toBeGreaterThan(0);
}, 60_000);
