// A swarm and a Shoal cluster on the same three engines, as `import swarm` sees them.
import { DaemonError } from '../../../cli/commands/context.ts';
import { runImportSwarm } from '../../../cli/commands/import/import-swarm.ts';

const hostnames = ['n1', 'n2', 'n3'];
const copy = (value) => JSON.parse(JSON.stringify(value));
const volumesOf = ({ TaskTemplate }, slot) =>
  (TaskTemplate.ContainerSpec.Mounts ?? [])
    .filter(({ Type }) => Type === 'volume')
    .map(({ Source }) => Source.replace('{{.Task.Slot}}', slot));

/** Places a task on the emptiest allowed node, the first of equals. A task takes a second to stop. */
class Cluster {
  services = [];
  tasks = [];
  networks = [];
  secrets = [];
  configs = [];
  images = [];
  nodes;
  /** The error with which new tasks fail. */
  failure = '';
  #ids = 0;
  readonly name;
  readonly #world;

  constructor(name, world) {
    this.name = name;
    this.#world = world;
    this.nodes = hostnames.map((Hostname) => ({
      ID: name + Hostname,
      Version: { Index: 1 },
      Spec: { Role: 'manager', Availability: 'active' },
      Status: { State: 'ready' },
      Description: { Hostname, Engine: { Labels: { 'shoal.swarm.node-id': `swarm${Hostname}` } } },
    }));
  }

  /** Adds an object. A service's first tasks start on `hosts`. */
  add(kind, Spec, hosts: string[] = []) {
    const object = { ID: `${this.name}${(this.#ids += 1)}`, Version: { Index: 1 }, Spec };
    this[kind].push(kind === 'networks' ? { ...Spec, Id: object.ID } : object);
    for (const [index, host] of hosts.entries())
      this.#start(object, this.name + host, Spec.Mode.Replicated && index + 1);
    return object;
  }

  /** Such as `db.1@n2`. */
  get running() {
    return this.tasks
      .filter(({ Status }) => Status.State === 'running')
      .map(({ name }) => String(name))
      .toSorted();
  }

  tick() {
    const isUp = ({ NodeID }) =>
      this.nodes.find(({ ID }) => ID === NodeID).Status.State === 'ready';
    this.tasks = this.tasks.filter((task) => !(task.endsMs <= this.#world.nowMs && isUp(task)));
  }

  call({ method, path, query = {}, body }) {
    const [, kind, ref, verb] = path.split('/');
    const own = { ID: this.name, DataPathPort: this.name === 'swarm' ? 4789 : 4889 };
    if (kind === 'swarm') return own;
    if (kind === 'info')
      return { Swarm: { ControlAvailable: true, NodeID: 'swarmn1', Cluster: own } };
    if (ref === 'create') return this.#settled(kind, this.add(kind, body));
    const { service, id } = JSON.parse(query.filters ?? '{}');
    if (ref === undefined)
      return this[kind].filter(
        (one) => (!service || service[one.ServiceID]) && (!id || id[one.ID]),
      );
    const found = this[kind]?.find((one) =>
      [one.ID, one.Id, one.Name, one.Spec?.Name].includes(ref),
    );
    if (found === undefined) throw new DaemonError(404, 'not found');
    if (method === 'DELETE') this[kind] = this[kind].filter((one) => one !== found);
    return verb === 'update' ? this.#settled(kind, Object.assign(found, { Spec: body })) : found;
  }

  #settled(kind, service) {
    if (kind !== 'services') return service;
    const { Mode, TaskTemplate } = service.Spec;
    const allows = (id) =>
      (TaskTemplate.Placement?.Constraints ?? [])
        .filter((text) => text.startsWith('node.id'))
        .every((text) => text.endsWith(`=${id}`) === text.includes('=='));
    const allowed = this.nodes.map(({ ID }) => ID).filter(allows);
    const live = (isWanted) =>
      this.tasks.filter(
        (task) =>
          task.ServiceID === service.ID && task.DesiredState === 'running' && isWanted(task),
      );
    for (const task of live(
      ({ Slot, NodeID }) => Slot > Mode.Replicated?.Replicas || !allows(NodeID),
    ))
      Object.assign(task, { DesiredState: 'shutdown', endsMs: this.#world.nowMs + 1000 });
    const load = (id) => live(({ NodeID }) => NodeID === id).length;
    for (const id of Mode.Global ? allowed : [])
      if (load(id) === 0) this.#start(service, id, undefined);
    for (let slot = 1; slot <= (Mode.Replicated?.Replicas ?? 0); slot += 1)
      if (live(({ Slot }) => Slot === slot).length === 0)
        this.#start(
          service,
          this.#home(service, slot) ?? allowed.toSorted((a, b) => load(a) - load(b))[0],
          slot,
        );
    return service;
  }

  /** Only Shoal knows homes. */
  #home({ Spec }, slot) {
    const host = this.#world.homes.get(volumesOf(Spec, slot)[0]);
    return this.name === 'shoal' && host ? this.name + host : undefined;
  }

  #start({ ID, Spec }, NodeID, Slot) {
    const host = NodeID.slice(-2);
    const copies = volumesOf(Spec, Slot).map((name) => `${name}@${host}`);
    const Status = this.failure ? { State: 'failed', Err: this.failure } : { State: 'running' };
    const name = `${Spec.Name}${Slot ? `.${Slot}` : ''}@${host}`;
    this.#world.noteStart(this, copies);
    this.tasks.push({
      ID: `t${(this.#ids += 1)}`,
      ServiceID: ID,
      NodeID,
      Slot,
      DesiredState: 'running',
      Status,
      name,
      copies,
    });
  }
}

export class TwoClusters {
  nowMs = 0;
  readonly swarm = new Cluster('swarm', this);
  readonly shoal = new Cluster('shoal', this);
  /** Every copy that a task has mounted, such as `data@n2`. */
  readonly copies = new Set<string>();
  /** The copies on which a task started while one of the other cluster ran. */
  readonly overlaps: string[] = [];
  /** The host of each volume's home. */
  readonly homes = new Map<string, string>();
  /** The number of requests that have changed something. */
  writes = 0;
  /** Runs after each such request. */
  afterWrite: (controller: AbortController) => unknown = () => {};

  noteStart(cluster, copies) {
    const other = cluster === this.swarm ? this.shoal : this.swarm;
    const held = other.tasks
      .filter(({ Status }) => Status.State === 'running')
      .flatMap((task) => task.copies);
    this.overlaps.push(...copies.filter((one) => held.includes(one)));
    for (const one of copies) this.copies.add(one);
  }

  async run(names, flags = {}) {
    const controller = new AbortController();
    const api = (cluster) => ({
      call: async (request, signal) => {
        signal.throwIfAborted();
        if (this.nowMs > cluster.outage?.fromMs && this.nowMs < cluster.outage.toMs)
          throw new DaemonError(503, 'starting');
        const answer = copy(this.#answer(cluster, copy(request)));
        if (request.method === 'GET') return answer;
        this.writes += 1;
        this.afterWrite(controller);
        return answer;
      },
      [Symbol.dispose]: () => {},
    });
    const sleep = async (ms) => {
      this.nowMs += ms;
      for (const cluster of [this.swarm, this.shoal]) cluster.tick();
    };
    const seen = { text: '', code: 0 };
    const print = (text) => (seen.text += text);
    const context = {
      api: api(this.shoal),
      clock: { nowMs: () => this.nowMs, sleep },
      out: print,
      err: print,
    };
    const docker = { openEngine: async () => api(this.swarm) };
    try {
      await runImportSwarm(
        context,
        { names, flags: { yes: true, ...flags }, docker },
        controller.signal,
      );
    } catch (error) {
      if (!controller.signal.aborted && error.exitCode === undefined) throw error;
      print(error.message);
      seen.code = error.exitCode ?? 130;
    }
    return seen;
  }

  #answer(cluster, request) {
    if (request.path === '/shoal/volumes/adopt')
      return this.homes.set(request.body.Name, request.body.Node.slice(-2));
    if (request.path !== '/shoal/volumes') return cluster.call(request);
    const byName = Map.groupBy(
      [...this.copies].map((one) => one.split('@')),
      ([name]) => name,
    );
    const on = (Node) => ({ Node, NodeID: `shoal${Node}` });
    return [...byName].map(([Name, copies]) => ({
      Name,
      Home: this.homes.has(Name) ? on(this.homes.get(Name)) : undefined,
      Services: [],
      Copies: copies.map(([, host]) => on(host)),
    }));
  }
}
