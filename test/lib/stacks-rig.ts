import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';

import { ShoalError } from '../../common/pure/errors.ts';
import { encodeTree } from '../../common/pure/stacks/file-tree.ts';
import { ControlApi } from '../../manager/api.ts';
import { clusterEvents } from '../../manager/controlapi/events/cluster-events.ts';
import { taskName } from '../../manager/controlapi/tasks/task.ts';
import { stackOf } from '../../manager/stacks/rules/stack.ts';
import { createOp, take } from '../../manager/store/ops.ts';
import { PendingView } from '../../manager/store/pending-view.ts';
import { TreeKeeper } from '../../manager/stacks/files/tree-keeper.ts';
import { joinExecId } from '../../node/httpapi/containers/exec-id.ts';
import {
  decodeContainerRequest,
  encodeContainerResponse,
  newContainerResponse,
} from '../../proto/gen/containers.ts';
import {
  newBackupRepository,
  newBackupRepositorySpec,
  newImageVersion,
  newNodeLifecycle,
  newPushedImage,
  newPushedImageSpec,
  newTaskStatus,
  TaskState,
} from '../../proto/gen/objects.ts';
import { ApiFixture } from './api-fixture.ts';
import { FakeNodeControl } from './fakes/fake-cluster.ts';
import { noCa } from './fakes/no-signer.ts';
import { VirtualClock } from './fakes/virtual-clock.ts';
import { ControlRig } from './manager/control-rig.ts';
import { ReleasesRig, requestOf } from './manager/releases-rig.ts';
import { putValue } from './manager/store-fixture.ts';
import { backupRepositoryId } from '../../manager/store/tables/backup-repositories.ts';

const sha256 = (bytes) => createHash('sha256').update(bytes).digest();
const hex = (text) => sha256(text).toString('hex');

export function treeOf(text) {
  const common = { mode: 0o755, uid: 0, gid: 0 };
  return encodeTree([
    { ...common, path: '', kind: 'directory', data: new Uint8Array() },
    { ...common, path: 'file', kind: 'file', data: Buffer.from(text) },
  ]);
}

async function checkArchive(hash, [archive]) {
  if (hex(archive) !== hash) throw new ShoalError('invalidArgument', 'the hash does not match');
}

/** The HTTP API over a cluster in one process, with nodes that answer for any task. */
export class StacksRig {
  readonly cluster = new ReleasesRig();
  /** The requests for containers that have reached a node, each with the `body` that followed. */
  readonly relayed = [];
  readonly http;
  readonly #node = FakeNodeControl.manager();
  readonly #watcher = this.cluster.fixture.store.watch(undefined, () => undefined);
  readonly #clock = new VirtualClock();
  #ids = 0;

  constructor() {
    const { proposer, fixture } = this.cluster;
    const clock = this.#clock;
    const api = new ControlApi({
      ...new ControlRig().parts,
      ca: {
        ...noCa,
        clock,
        signer: { ...noCa.signer, sha256 },
        entropy: { bytes: () => sha256('key') },
      },
      nodeId: 'n1',
      treeKeeper: new TreeKeeper({
        proposer,
        newSetId: proposer.newSetId,
        nodeId: 'n1',
        archives: {
          write: checkArchive,
          has: async () => true,
          load: async () => new Uint8Array(),
        },
        clock: { nowMs: () => 0 },
      }),
      proposer,
      newSetId: proposer.newSetId,
      newServiceId: () => `idz${(this.#ids += 1)}z`,
      wallMs: () => fixture.wallMs,
      timeline: () => fixture.store.timeline(),
      pendingView: () => new PendingView(fixture.store),
      logs: { read: (target) => this.#logs(target) },
      calls: { channelTo: () => ({ unary: async (method) => this.#answer(method) }) },
      streams: { openStream: async (target) => this.#open(target) },
    });
    this.#node.cluster = () => api;
    this.#node.endEvents();
    this.http = new ApiFixture(this.#node);
    this.http.engine.json('/networks', []);
    this.http.engine.json('/events', '');
    const lifecycle = newNodeLifecycle({ managerAddress: '10.9.9.1:2377' });
    fixture.change({ ops: [putValue('n1', { kind: 'nodeLifecycle', value: lifecycle })] });
    const Descriptor = { digest: `sha256:${hex('shell')}` };
    this.http.engine.json('/distribution/shell:1/json', { Descriptor, Platforms: [] });
    const spec = newBackupRepositorySpec({ location: 's3:host/bucket' });
    const value = newBackupRepository({ id: backupRepositoryId, spec });
    fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
  }

  get view() {
    return this.cluster.view;
  }

  /** Deploys a stack with an object of every kind. Returns the ways to name each. */
  async plant(name) {
    const more = {
      name,
      volumes: { data: { name: `${name}_data` } },
      secrets: { key: { name: `${name}_key`, content: name } },
      configs: { site: { name: `${name}_site`, content: name } },
    };
    const web = {
      container_name: `${name}-box`,
      volumes: [{ type: 'volume', source: 'data', target: '/data' }],
      secrets: [{ source: 'key' }],
      configs: [{ source: 'site' }],
      deploy: {
        labels: {
          'shoal.http.host': `${hex(name).slice(0, 8)}.test`,
          'shoal.http.port': '80',
          'shoal.http.tls': 'off',
        },
      },
    };
    const job = { deploy: { mode: 'replicated-job' } };
    await this.cluster.deploy({ web, job }, more);
    await this.cluster.deploy({ web: { ...web, environment: { OWNER: name } }, job }, more);
    await this.must('POST', `/shoal/stacks/${name}/one-offs`, oneOffOf(name));
    await this.must('POST', `/shoal/stacks/${name}-*/variables`, { Set: { OWNER: name } });
    this.settle();
    await this.must('POST', `/shoal/stacks/${name}/maintenance`, { Enabled: true });
    await this.#upload(name);
    this.#node.warnings.push(`the network ${name}_default is broken`);
    this.http.engine.json('/info', { Containers: [...this.view.tasks()].length });
    return this.#namesIn(name);
  }

  /** Updates a service as an admin. `edit` changes its spec in place. */
  async update(name, edit) {
    const { Spec, Version } = await this.must('GET', `/services/${name}`);
    edit(Spec);
    await this.must('POST', `/services/${name}/update?version=${Version.Index}`, Spec);
  }

  /** Gives a stack a service that fits on no node, and thereby problems. */
  async breakStack(name) {
    await this.update(`${name}_web`, ({ TaskTemplate }) => {
      TaskTemplate.Placement = { Constraints: ['node.labels.a==b'] };
    });
    this.settle(180_000);
  }

  /** Sends a request, and runs the cluster while the handler sleeps. A stream that does not end is cut off. */
  async ask(method, target, options) {
    const gone = new AbortController();
    const answer = this.http.tryAsk(method, target, { ...options, signal: gone.signal });
    for (let round = 0; round < 5; round += 1) {
      const first = await Promise.race([answer, setImmediate('waits')]);
      if (first !== 'waits') return first ?? { status: 0, text: 'passed to the engine' };
      this.settle();
      await this.#clock.advance(1000);
    }
    gone.abort(new ShoalError('cancelled', 'the client is gone'));
    return { status: 200, text: 'still open' };
  }

  /** An admin's request. @throws unless it succeeds */
  async must(method, target, body?) {
    const { status, text, json } = await this.http.ask(method, target, { body });
    if (status >= 300) throw new Error(`${method} ${target}: ${text}`);
    return json;
  }

  /** Runs the cluster, gives the running tasks their containers, and publishes the events. */
  settle(durationMs = 0) {
    const { fixture } = this.cluster;
    this.cluster.run(durationMs);
    for (const { id, reportedState: state, containerId } of Array.from(this.view.tasks())) {
      if (state !== TaskState.running || containerId !== '') continue;
      const value = newTaskStatus({ state, containerId: hex(id) });
      fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
    }
    for (let got = this.#watcher.take(); got.kind === 'events'; got = this.#watcher.take())
      for (const event of got.events.flatMap((one) => clusterEvents(one, 1000)))
        this.#node.memory.note(event);
  }

  /** Stores what the stack's own token would upload: a file tree and an image. */
  async #upload(stack) {
    const scope = { stacks: [stack], grants: [] };
    await this.http.ask('POST', `/shoal/trees/${hex(treeOf(stack))}/upload`, {
      role: 'operator',
      scope,
      raw: treeOf(stack),
    });
    const version = newImageVersion({
      imageId: `sha256:${hex(stack)}`,
      holders: ['n1'],
      stack,
      isConfined: true,
    });
    const spec = newPushedImageSpec({ tag: `${stack}-app:1`, versions: [version] });
    const value = newPushedImage({ id: `image-${stack}`, spec });
    this.cluster.fixture.change({
      claims: [take('image-tag', spec.tag, value.id)],
      ops: [createOp({ kind: 'pushedImage', value })],
    });
  }

  #namesIn(stack) {
    const { view } = this;
    const namesOf = (rows) =>
      rows.filter(({ spec }) => stackOf(spec) === stack).flatMap(({ id, spec }) => [id, spec.name]);
    const tasks = [...view.tasks()].filter(({ revision }) => stackOf(revision.spec) === stack);
    const running = tasks.filter(({ containerId }) => containerId !== '');
    return {
      stack: [stack],
      service: namesOf(view.services().map(({ id, current }) => ({ id, spec: current.spec }))),
      task: tasks.flatMap((task) => [task.id, taskName(task)]),
      container: [
        `${stack}_web.1`,
        `${stack}_web.9`,
        `${stack}-box`,
        ...running.flatMap((task) => [taskName(task), task.containerId.slice(0, 12)]),
      ],
      exec: running.map(({ id }) => joinExecId(hex('exec'), id)),
      network: namesOf(view.networks()),
      secret: namesOf(view.secrets()),
      config: namesOf(view.configs()),
      volume: [`${stack}_data`],
      tree: [hex(treeOf(stack))],
    };
  }

  async *#logs({ id, ids }) {
    const tasks = [...this.view.tasks()].filter(
      (task) => task.id === id || ids?.includes(task.serviceId),
    );
    const line = {
      kind: 'line',
      source: 'stdout',
      timestamp: '2026-01-01T00:00:00.000000000Z',
      details: '',
    };
    yield tasks.map((task) => ({
      ...line,
      serviceId: task.serviceId,
      taskId: task.id,
      nodeId: task.nodeId,
      text: Buffer.from(`${taskName(task)}\n`),
    }));
  }

  #answer(method) {
    if (!/ReportUsage/i.test(JSON.stringify(method)))
      throw new ShoalError('unavailable', 'the node does not respond');
    const use = { tasks: 1, unmeasured: 0, cpuPercent: 1, memoryBytes: 1 };
    return { services: this.view.services().map(({ id }) => ({ serviceId: id, ...use })) };
  }

  #open({ handler, request, nodeId }) {
    if (handler !== 'task-container')
      throw new ShoalError('unavailable', `${handler} fails on ${nodeId}`);
    const asked = { ...decodeContainerRequest(request), body: '' };
    this.relayed.push(asked);
    const head = encodeContainerResponse(newContainerResponse({ status: 200 }));
    const pieces = [Uint8Array.of(0, 0, 0, head.length), head, Buffer.from('{}')];
    return {
      read: async () => pieces.shift(),
      write: async (bytes) => {
        asked.body += Buffer.from(bytes).toString();
      },
      end: ignore,
      close: ignore,
      [Symbol.dispose]: ignore,
    };
  }
}

function ignore() {}

export function oneOffOf(name) {
  return requestOf({ shell: {} }, { name, options: { OneOff: { Detach: true } } });
}
