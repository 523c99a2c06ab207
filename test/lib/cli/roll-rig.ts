import { CliError, DaemonError } from '../../../cli/commands/context.ts';
import { SshError } from '../../../cli/commands/ssh-port.ts';

/** How long a fake daemon is away after an installation or a reboot. */
const awayMs = 20_000;

/** Managers m1 (the leader) and up, and a worker w1, behind a fake `ssh`. Node number N has the address 10.0.0.N. */
export class RollRig {
  nowMs = 0;
  /** What was done to the nodes, in order. */
  log = [];
  out = '';
  err = '';
  unlockKey = '';
  isWebBroken = false;
  /** The version that the command installs. */
  release = '0.8.0';
  swarm = { Labels: {}, Dispatcher: { HeartbeatPeriod: 5e9 } };
  /** The answer of `GET /shoal/volumes`, and the tasks of a job. */
  volumes = () => [];
  jobTasks = () => [];
  /** Called with each entry of the log. */
  onLog: (entry: string) => unknown = () => undefined;
  controller = new AbortController();
  nodes;
  /** The config that is the cluster's lock. */
  lock;
  /** Answers a request in place of the rig, unless it returns undefined. */
  onRequest: (request, node) => unknown = () => undefined;
  readonly #timers = [];
  #runs = 0;

  constructor({ managers = 3, version = '0.8.0' } = {}) {
    const names = [...['m1', 'm2', 'm3'].slice(0, managers), 'w1'];
    this.nodes = names.map((name, index) => ({
      name,
      address: `10.0.0.${index + 1}`,
      version,
      boot: 1,
      upAtMs: 0,
      isLocked: false,
      spec: { Availability: 'active', Labels: {} },
    }));
  }

  node(name) {
    return this.nodes.find((node) => node.name === name);
  }

  /** Runs a verb through m1. @returns the error message, or '' */
  async run(verb, flags = {}, hosts = []) {
    this.controller = new AbortController();
    const { signal } = this.controller;
    const context = {
      api: this.#api(flags.through ?? '10.0.0.1'),
      clock: { nowMs: () => this.nowMs, sleep: this.#sleep },
      out: (text) => (this.out += text),
      err: (text) => (this.err += text),
      terminal: { isInteractive: () => false },
      readFile: async () => new TextEncoder().encode(flags.ownBootId ?? 'laptop'),
    };
    const ports = {
      ssh: {
        api: (host) => this.#api(host),
        run: async (host, { script }) =>
          script.includes('journalctl') || script.startsWith('tail')
            ? { code: 0, stdout: this.journal }
            : this.#script(this.#at(host), script),
        addressOf: async () => '',
        needsPassword: () => false,
        disconnect: () => {},
      },
      packages: {
        version: this.release,
        missing: () => undefined,
        read: async () => new Uint8Array(1),
      },
      settings: {
        records: () => flags.records ?? new Map(),
        saveRecord: async (id, record) => flags.records.set(id, record),
      },
      ownRun: { id: `run${++this.#runs}`, user: 'ann@laptop', hasEnded: (id) => id === 'ended' },
    };
    try {
      await verb(context, ports, { hosts, flags: { timeout: '5m', yes: true, ...flags } }, signal);
      return '';
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      return error.message;
    }
  }

  /** The end of every host's log. */
  journal = '';

  /** The pauses between polls advance the time. The lock's longer timers wait for that. */
  readonly #sleep = async (durationMs, signal) => {
    signal.throwIfAborted();
    if (durationMs >= 10_000) {
      await new Promise((resolve, reject) => {
        this.#timers.push({ atMs: this.nowMs + durationMs, resolve });
        signal.addEventListener('abort', () => reject(signal.reason));
      });
      return;
    }
    this.nowMs += durationMs;
    for (const { atMs, resolve } of this.#timers) if (atMs <= this.nowMs) resolve();
  };

  #lockAnswer({ method, path, body, query }) {
    if (!path.startsWith('/configs')) return undefined;
    const { lock } = this;
    if (path.endsWith('/create') === (lock !== undefined))
      throw new DaemonError(lock ? 409 : 404, 'config');
    if (method === 'GET') return lock;
    const Index = lock?.Version.Index ?? 0;
    if (query && Number(query.version) !== Index)
      throw new DaemonError(500, 'update out of sequence', 'outOfSequence');
    const UpdatedAt = new Date(this.nowMs).toISOString();
    this.lock = body && { ID: 'lock', Version: { Index: Index + 1 }, UpdatedAt, Spec: body };
    return {};
  }

  readonly #isUp = (node) => this.nowMs >= node.upAtMs && !node.isLocked;

  #at(host) {
    const address = host.replace(/.*@/, '');
    const node = this.nodes.find((one) => (one.sshHost ?? one.address) === address);
    if (node === undefined || this.nowMs < node.upAtMs)
      throw new SshError(host, 'unreachable', 'no route');
    return node;
  }

  #note(entry) {
    this.log.push(entry);
    this.onLog(entry);
  }

  #script(node, script) {
    const done = { code: 0, stdout: '', stderr: '' };
    const restart = (action) => {
      const others = this.nodes.filter((one) => one !== node && one.upAtMs < Infinity);
      node.upAtMs = this.nowMs + awayMs;
      node.isLocked = this.unlockKey !== '' && node.name.startsWith('m');
      this.#note(`${action} ${node.name}${others.every(this.#isUp) ? '' : ' too early'}`);
      return done;
    };
    if (script.includes('fact end'))
      return {
        ...done,
        stdout: `\n@identity\n${node.hasLeft ? '' : 'x'}\n@ufw\n${node.ufw ?? ''}\n@end\n`,
      };
    if (script.startsWith('ufw')) {
      node.ufw = '';
      this.#note(`${node.name}: ${script}`);
      return done;
    }
    if (script.includes('apt-get')) {
      node.version = this.release;
      return restart('install');
    }
    if (script.includes('dpkg -S'))
      return { ...done, code: node.isFromNpm ? 1 : 0, stdout: 'amd64' };
    if (!script.includes('systemctl reboot'))
      return { ...done, stdout: `${node.name}-${node.boot}\n` };
    if (node.refusal) return { ...done, code: 1, stderr: node.refusal };
    node.boot += 1;
    return restart('reboot');
  }

  #api(host) {
    return {
      call: async (request, signal) => {
        signal.throwIfAborted();
        const node = this.#at(host);
        return (
          this.onRequest(request, node) ??
          this.#ownAnswer(node, request) ??
          this.#lockAnswer(request) ??
          this.#clusterAnswer(request)
        );
      },
    };
  }

  #ownAnswer(node, { path, body }) {
    const { name, isLocked, version } = node;
    const ControlAvailable = name.startsWith('m') && node.spec.Role !== 'worker';
    const active = { LocalNodeState: 'active', NodeID: name, ControlAvailable, Error: node.error };
    if (path === '/info')
      return {
        Name: name,
        SystemTime: new Date(this.nowMs).toISOString(),
        Swarm: isLocked ? { LocalNodeState: 'locked' } : active,
      };
    if (path === '/version') return { Components: [{ Name: 'Shoal', Version: version }] };
    if (path === '/swarm/unlock') return (node.isLocked = body.UnlockKey !== this.unlockKey);
    if (isLocked || !ControlAvailable) throw new DaemonError(503, 'not a manager');
    return undefined;
  }

  #clusterAnswer({ path, body, query }) {
    const node = this.node(/\/nodes\/(\w+)/.exec(path)?.[1]);
    if (path === '/swarm/update') {
      this.swarm = body;
      this.#note(`heartbeat ${body.Dispatcher.HeartbeatPeriod / 1e9}s`);
      return {};
    }
    if (path.endsWith('/update')) {
      const isNew = body.Availability !== node.spec.Availability;
      const kept = body.Labels['shoal.keep-volumes'];
      if (body.Availability !== 'drain') delete body.Labels['shoal.keep-volumes'];
      node.spec = body;
      if (isNew)
        this.#note(
          `${body.Availability} ${node.name}${body.Availability === 'drain' && kept ? ` (${kept})` : ''}`,
        );
      return {};
    }
    if (path.endsWith('/drain')) {
      const State = node.spec.Availability !== 'drain' ? 'active' : (node.taskState ?? 'stopped');
      return [{ Name: node.name === 'w1' ? 'db.1' : 'web.1', StopsFirst: 'volume data', State }];
    }
    if (node !== undefined) return this.#json(node);
    if (query?.services !== undefined) this.#note(`rebalance ${query.services}`);
    const service = (ID, Replicas, RunningTasks) => ({
      ID,
      Spec: { Name: ID, Mode: { Replicated: { Replicas } } },
      ServiceStatus: { RunningTasks, DesiredTasks: Replicas },
    });
    return {
      '/nodes': this.nodes.map((one) => this.#json(one)),
      '/services': [
        service('web', 3, 3),
        service('db', 1, 1),
        { ID: 'dump', Spec: { Name: 'dump', Mode: { ReplicatedJob: {} } } },
      ],
      '/tasks': [{ ServiceID: 'web' }, { ServiceID: 'db' }, ...this.jobTasks()],
      '/shoal/addresses': this.addresses?.() ?? [],
      '/shoal/conditions': [
        { ID: 'web', Name: 'web', Wanted: 3, Working: this.isWebBroken ? 2 : 3 },
        { ID: 'db', Name: 'db', Wanted: 1, Working: 1 },
      ],
      '/shoal/problems': this.problems ?? [],
      '/shoal/routes': this.routes ?? [],
      '/shoal/volumes': this.volumes(),
      '/swarm': {
        Spec: { ...this.swarm, EncryptionConfig: { AutoLockManagers: this.unlockKey !== '' } },
      },
      '/swarm/unlockkey': { UnlockKey: this.unlockKey },
      '/shoal/usage': { Missing: [] },
      '/shoal/rebalance': query?.services === undefined ? [] : { Moves: [] },
      '/shoal/node-versions': this.nodes.map(({ name, version }) => ({
        ID: name,
        Version: version,
      })),
    }[path];
  }

  #json(node) {
    const isUp = this.#isUp(node) && !node.hasLeft;
    const Reachability = isUp ? 'reachable' : 'unreachable';
    const manager = { Leader: node.name === 'm1', Reachability, Addr: `${node.address}:2377` };
    return {
      ID: node.name,
      Spec: structuredClone(node.spec),
      Description: { Hostname: node.hostname ?? node.name },
      Status: { State: isUp ? 'ready' : 'down', Addr: node.address },
      ManagerStatus: node.name.startsWith('m') && node.spec.Role !== 'worker' ? manager : undefined,
    };
  }
}
