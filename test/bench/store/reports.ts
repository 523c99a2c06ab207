// Measures how long a scrape, the list of problems and a rebalance plan block the main thread.
// `node test/bench/store/reports.ts [services] [nodes]` prints it.
import { createHash } from 'node:crypto';
import { get } from 'node:http';
import { loadavg } from 'node:os';
import { setImmediate as turn } from 'node:timers/promises';

import { NodeClock } from '../../../common/platform/clock.ts';
import { ProblemControl } from '../../../manager/controlapi/cluster/problem-control.ts';
import { MoveControl } from '../../../manager/controlapi/moves/move-control.ts';
import { ManagerMetrics } from '../../../manager/reports/metrics/manager-metrics.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { Store } from '../../../manager/store/store.ts';
import { PrometheusMetrics } from '../../../node/metrics/prometheus.ts';
import { MetricsListener } from '../../../node/metrics/server.ts';
import * as objects from '../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../proto/gen/specs.ts';
import { parseCommand, parseServiceSpec } from '../../lib/deciders/decider-words.ts';
import { median } from '../cost.ts';
import { apply } from './waiting.ts';
import { entry } from './workload.ts';

const replicas = 10;
const rounds = 5;
const idOf = (kind: string, n: number) => `${kind}${String(n).padStart(24, '0')}`;
const cpuMs = () => Object.values(process.threadCpuUsage()).reduce((a, b) => a + b) / 1000;

/** A tenth of the nodes is empty, and a tenth of the services has tasks that no node takes. */
function cluster(services: number, nodes: number): Store {
  const store = new Store();
  const create = (kind, ...values) =>
    apply(store, entry({ ops: values.map((value) => createOp({ kind, value })) }));
  const lifecycle = objects.newClusterLifecycle({ level: 2 });
  create('cluster', objects.newCluster({ id: 'cluster', lifecycle }));
  for (let n = 0; n < nodes; n++) {
    const description = objects.newNodeDescription({ hostname: `node${n}`, engineAvailable: true });
    const status = objects.newNodeStatus({ state: objects.NodeState.nodeReady, description });
    create('node', objects.newNode({ id: idOf('n', n), status }));
  }
  const spec = parseServiceSpec(parseCommand(`service replicas=${replicas} image=bench:1`).options);
  const { running, pending } = objects.TaskState;
  for (let n = 0; n < services; n++) {
    const [serviceId, stack] = [idOf('s', n), `a-stack-with-a-long-name-${n % 100}`];
    const labels = new Map([['com.docker.stack.namespace', stack]]);
    const named = newServiceSpec({ ...spec, labels, name: `${stack}_service${n}` });
    create('service', objects.newService({ id: serviceId, spec: named }));
    const tasks = Array.from({ length: replicas }, (_, slot) => {
      const nodeId = idOf('n', (n * replicas + slot) % Math.ceil(nodes * 0.9));
      return objects.newTask({
        id: idOf('t', n * replicas + slot),
        serviceId,
        slot: slot + 1,
        desired: objects.newTaskDesired({ state: running }),
        placement: n % 10 === 0 ? undefined : objects.newTaskPlacement({ nodeId, placedAtMs: 1 }),
        status: objects.newTaskStatus({ state: n % 10 === 0 ? pending : running }),
      });
    });
    create('task', ...tasks);
  }
  return store;
}

/** Prints the CPU time of `work` and of its longest event-loop iteration, garbage collection included. */
async function measure(name: string, work: () => Promise<unknown>, textOf = JSON.stringify) {
  const [totals, longests]: number[][] = [[], []];
  let result: unknown;
  for (let round = 0; round < rounds; round++) {
    const startMs = cpuMs();
    let [lastMs, longestMs] = [startMs, 0];
    const done = Promise.withResolvers<unknown>();
    const state = { isDone: false };
    done.resolve(work().finally(() => (state.isDone = true)));
    do {
      await turn();
      [longestMs, lastMs] = [Math.max(longestMs, cpuMs() - lastMs), cpuMs()];
    } while (!state.isDone);
    result = await done.promise;
    totals.push(Math.round(lastMs - startMs));
    longests.push(Math.round(longestMs));
  }
  const text = textOf(result);
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 8);
  console.log(
    `${name}: ${median(totals)} ms, longest slice ${median(longests)} ms of ${longests.join(', ')}; ` +
      `${Math.round(text.length / 1000)} kB, digest ${digest}`,
  );
  return text;
}

export async function measureReports(services: number, nodes: number) {
  const clock = new NodeClock();
  const { view } = cluster(services, nodes);
  const proposer = {
    view,
    barrier: () => Promise.resolve(),
    onLeadership: (notify) => {
      notify({ term: 1, leader: 1, self: true });
      return () => undefined;
    },
  };
  const parts = {
    proposer,
    ca: { clock },
    leaderNodeId: () => '',
    isReachable: () => true,
    wallMs: () => view.clusterMs + 3_600_000,
  };
  const problems = new ProblemControl(parts);
  const metrics = new PrometheusMetrics();
  using _manager = new ManagerMetrics({
    metrics,
    proposer,
    problems: () => problems.ofLeader(),
    voters: () => [],
  });
  await using listener = new MetricsListener(clock, [], metrics);
  const url = `http://127.0.0.1:${await listener.listen('127.0.0.1', 0)}/metrics`;
  const scrape = () =>
    new Promise((resolve) => get(url, (response) => resolve(response.toArray())));
  const context = { signal: new AbortController().signal };

  return {
    scrape: await measure('scrape', scrape, (chunks) =>
      Buffer.concat(chunks)
        .toString()
        .match(/^shoal_.*\n/gm)
        .toSorted()
        .join(''),
    ),
    problems: await measure('problems', () => problems.list(context)),
    plan: await measure('rebalance plan', () => new MoveControl(parts).planRebalance(context, [])),
  };
}

if (import.meta.main) {
  const [services = 1000, nodes = 500] = process.argv.slice(2).map(Number);
  await measureReports(services, nodes);
  console.log(`load average ${loadavg()[0]?.toFixed(1)}`);
}
