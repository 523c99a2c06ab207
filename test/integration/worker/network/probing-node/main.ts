// One node's kernel state, probes and reports, without an engine or a manager. Arguments: the node's id and the number of nodes.
// Each node has one task. The process prints its view as a line of JSON every 10 ms, and takes the id of a task that dies from its input.
import { createInterface } from 'node:readline';

import { NodeClock } from '../../../../../common/platform/clock.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { newTaskStatus, TaskState } from '../../../../../proto/gen/objects.ts';
import { KernelState } from '../../../../../worker/network/kernel-state.ts';
import { KernelTools } from '../../../../../worker/network/kernel-tools.ts';
import { ProcessCommands } from '../../../../../worker/network/kernel/process-commands.ts';
import { DeadBackends } from '../../../../../worker/probes/dead-backends.ts';
import { NodePeerSockets } from '../../../../../worker/probes/sockets/node-peer-sockets.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import {
  memberOf,
  overlay,
  serviceOf,
  topologyOf,
} from '../../../../lib/worker/network-fixture.ts';

const [nodeId, count] = process.argv.slice(2);
const front = overlay('front', 50);
const topology = topologyOf([front], Number(count));
const tasks = topology.peers.map((_, index) => memberOf(index + 1, index + 11, [front]));
const web = serviceOf(200, [front], tasks);
const state = { topology, endpoints: new Map([[web.serviceId, web]]), statuses: new Map() };
const { signal } = new AbortController();
const log = new KeptLog();

const backends = new DeadBackends({
  nodeId,
  log,
  peerSockets: new NodePeerSockets(),
  clock: new NodeClock(),
  random: seededRandom(process.pid),
  attachments: { stopped: new Set(), follow: () => undefined, run: async () => undefined },
  state: () => state,
  remember: (peers) => (state.peers = peers),
  changed: () => undefined,
});
const kernel = new KernelState({
  nodeId,
  log,
  tools: new KernelTools(new ProcessCommands(process.env['PATH'])),
  desired: () => ({ topology, sets: state.endpoints, bridged: [front], isComplete: true }),
  hasOtherGateway: () => false,
  countRepairs: () => undefined,
  changed: () => undefined,
  planned: (plan) => backends.planned(plan),
});

createInterface(process.stdin)
  .on('line', (taskId) => {
    state.statuses.set(taskId, { taskId, status: newTaskStatus({ state: TaskState.failed }) });
    backends.taskChanged({ taskId, serviceId: web.serviceId });
  })
  .on('close', () => process.exit());
await kernel.sync(signal);
setInterval(() => {
  const rotation = backends.filter(web).members.flatMap(({ id, serving }) => (serving ? id : []));
  const view = { rotation, peers: [...backends.peers.values()], logged: log.lines.length };
  process.stdout.write(`${JSON.stringify(view)}\n`);
}, 10);
await backends.run(signal);
