import type { ClusterPorts, ClusterRecord } from '../../../cli/commands/cluster/ports.ts';
import { runClusterUp, type UpFlags } from '../../../cli/commands/cluster/up.ts';
import { type ApiRequest, DaemonError } from '../../../cli/commands/context.ts';
import { SshError } from '../../../cli/commands/ssh-port.ts';
import { FakeInternet } from './fake-internet.ts';

const version = '0.3.0';

interface FakeCluster {
  readonly id: string;
  readonly isEncrypted?: boolean;
  /** The request that has restored the cluster. */
  restore?: Record<string, unknown>;
  spec?: unknown;
  readonly nodes: { id: string; host: string; address: string; role: string; state: string }[];
}

/** Machines behind a fake ssh, and the user's settings. Host `hN` is a fresh Debian machine with the address 10.0.0.N. */
export class FakeMachines {
  /** What a host prints in place of a fresh machine's facts. */
  readonly facts: Record<string, Record<string, string>> = {};
  readonly contexts = new Map<string, string>();
  /** The number of nodes at each rotation of both join tokens. */
  readonly rotations: number[] = [];
  readonly records = new Map<string, ClusterRecord>();
  readonly clusters: FakeCluster[] = [];
  /** Each change, as `HOST STEP`. */
  readonly changes: string[] = [];
  /** The steps that fail, as `HOST STEP`. `HOST ssh` makes a host unreachable. */
  readonly failing = new Set<string>();
  readonly scripts: string[] = [];
  readonly contacted = new Set<string>();
  readonly network = new FakeInternet();
  dataPathPort = 0;
  /** What the user will type. Without an answer, there is no terminal. */
  answers: string[] = [];
  err = '';

  /** Runs `cluster up --yes`. @returns its output, and the changes that this run made */
  async up(hosts: string, flags: UpFlags = {}) {
    const seen = { out: '', error: '' };
    const clock = {
      atMs: 0,
      wallMs: () => 0,
      nowMs: () => clock.atMs + this.network.spentMs,
      sleep: async (ms) => (clock.atMs += ms),
    };
    const context = {
      clock,
      out: (text) => (seen.out += text),
      err: (text) => (this.err += text),
      readLine: async () => this.answers.shift(),
      // Each file holds its own name.
      readFile: async (path) => Buffer.from(path),
      sinks: { out: {}, err: {} },
      terminal: { isInteractive: () => this.answers.length > 0 },
    };
    const before = this.changes.length;
    const input = { hosts: hosts.split(' '), flags: { yes: true, ...flags } };
    await runClusterUp(context, this.#ports(), input, new AbortController().signal).catch(
      (error: unknown) => (seen.error = (error as Error).message),
    );
    return { ...seen, changes: this.changes.slice(before) };
  }

  /** The first cluster's nodes, as `HOST ROLE ADDRESS`. */
  nodes(): string[] {
    return this.clusters[0].nodes.map(({ host, role, address }) => `${host} ${role} ${address}`);
  }

  #ports(): ClusterPorts {
    const api = (host) => ({ call: async (request) => this.#call(host, request) });
    return {
      ssh: {
        run: async (host, script) => this.#run(host, script),
        api,
        addressOf: async (host) =>
          this.network.nats[host]?.kind === 'one-to-one' ? this.network.nats[host].address : '',
        needsPassword: (host) => this.facts[host].user !== undefined,
        disconnect: () => {},
      },
      packages: {
        version,
        missing: (architecture) => (architecture === 'amd64' ? undefined : `no ${architecture}`),
        read: async () => new Uint8Array(1),
      },
      settings: {
        records: () => this.records,
        saveRecord: async (id, record) => void this.records.set(id, structuredClone(record)),
        context: (name) => {
          const host = this.contexts.get(name);
          return host === undefined ? undefined : { host, api: api(host.replace('ssh://', '')) };
        },
        addContext: async (name, host) => Boolean(this.contexts.set(name, host)),
      },
    };
  }

  #reach(host: string): void {
    this.contacted.add(host);
    if (this.failing.has(`${host} ssh`)) throw new SshError(host, 'unreachable', 'no route');
  }

  #succeeds(host: string, step: string): boolean {
    return !this.failing.has(`${host} ${step}`) && this.changes.push(`${host} ${step}`) > 0;
  }

  async #run(host: string, { script, input }) {
    this.#reach(host);
    this.scripts.push(script);
    const own = (this.facts[host] ??= {});
    const result = (isDone, stdout = '') => ({ code: isDone ? 0 : 1, stdout, stderr: 'it broke' });
    if (script.includes('fact end')) {
      const facts = {
        hostname: host,
        machine: host,
        nonce: `${this.scripts.length}-`,
        systemd: '/run/systemd/system',
        architecture: 'amd64',
        root: '/var/lib/shoal',
        free: '9000000\n9000000',
        addresses: `2: eth0    inet 10.0.0.${host.slice(1)}/24 scope global eth0`,
        ...own,
        end: '',
      };
      return result(
        true,
        Object.entries(facts).reduce((all, [k, v]) => `${all}\n@${k}\n${v}\n`, ''),
      );
    }
    if (script.includes('perl -e'))
      return this.failing.has(`${host} probe`)
        ? result(false)
        : result(true, await this.network.probe(host, input));
    if (script.includes('wg show'))
      return result(true, `key\t${this.failing.has(`${host} handshake`) ? 0 : 1}\n`.repeat(5));
    if (script.endsWith('lacking'))
      return result(this.#succeeds(host, 'tools'), own.offered ? '' : own.lacking);
    if (/journalctl|^tail/.test(script))
      return result(true, script.startsWith('tail') ? own.aptLog : own.journal);
    if (script.includes('ss -H')) return result(!this.failing.has(`${host} api`));
    if (script.includes('usermod')) return result(this.#succeeds(host, 'group'));
    const step = input ? 'install' : script.startsWith('ufw') ? 'firewall' : 'start';
    if (!this.#succeeds(host, step)) return result(false);
    if (step === 'firewall') own.ufw += `\n${script}`;
    if (step === 'install')
      Object.assign(own, { version: `shoal ${version}`, packages: 'shoal installed', engine: 'x' });
    return result(true);
  }

  /** The backup holds the cluster `lost`, whose worker was called h2. Its password is `s3cret`. */
  #restore(host: string, step: string | undefined, body): unknown {
    const own = this.facts[host];
    if (step === 'plan') {
      if (body.Password !== 's3cret') throw new DaemonError(400, 'wrong password');
      return { Location: '/b', Snapshot: 'a', Parts: [], Missing: [], Warnings: [], Refusals: [] };
    }
    if (step === 'start') {
      if (!this.#succeeds(host, 'restore')) throw new DaemonError(503, 'refused');
      own.identity = own.nodeId = 'restorer';
      const nodes = [
        { id: 'old', host: 'h2', address: '192.168.0.2', role: 'worker', state: 'disconnected' },
        { id: own.nodeId, host, address: body.AdvertiseAddr, role: 'manager', state: 'ready' },
      ];
      return this.clusters.push({ id: body.Rehearse ? 'copy' : 'lost', nodes, restore: body });
    }
    const { restore, nodes } = this.clusters.find((each) =>
      each.nodes.some(({ id }) => id === own.nodeId),
    );
    if (restore === undefined) throw new DaemonError(404, 'not restored');
    if (body && body.Location !== restore.Location) throw new DaemonError(409, 'another location');
    return { TakenAt: '', StartedAt: '', Ended: nodes.length > restore.Nodes, Steps: [] };
  }

  #call(host: string, { path, query, body }: ApiRequest): unknown {
    this.#reach(host);
    const own = this.facts[host];
    if (path.startsWith('/shoal/restore')) return this.#restore(host, path.split('/')[3], body);
    if (path === '/swarm/init' || path === '/swarm/join') {
      if (!this.#succeeds(host, path.slice('/swarm/'.length)))
        throw new DaemonError(503, 'refused');
      const created = () =>
        `c${this.clusters.push({ id: `c${this.clusters.length + 1}`, nodes: [], isEncrypted: body.Encrypt, name: body.ClusterName })}`;
      const [, id, role] = (body.JoinToken ?? `SWMTKN-${created()}-manager`).split('-');
      own.identity = own.nodeId = `node${this.changes.length}`;
      const node = { id: own.identity, host, address: body.AdvertiseAddr, role, state: 'ready' };
      this.clusters.find((each) => each.id === id).nodes.push(node);
      if (this.failing.has(`${host} roles`)) throw new DaemonError(503, 'it goes on', 'timeout');
      return node.id;
    }
    const cluster = this.clusters.find(({ nodes }) => nodes.some(({ id }) => id === own.nodeId));
    const self = cluster?.nodes.find(({ id }) => id === own.nodeId);
    const Swarm = self && {
      NodeID: self.id,
      NodeAddr: own.movedTo ?? self.address,
      LocalNodeState: 'active',
      ControlAvailable: self.role === 'manager',
    };
    if (path === '/info') return { ServerVersion: '26.1', Swarm };
    if (self?.role !== 'manager') throw new DaemonError(503, 'not a manager');
    if (path === '/shoal/cluster') return { ID: cluster.id, Name: cluster.name ?? '' };
    if (query?.rotateWorkerToken && query.rotateManagerToken)
      this.rotations.push(cluster.nodes.length);
    if (path === '/swarm/update') return (cluster.spec = body);
    const token = (role) => `SWMTKN-${cluster.id}-${role}`;
    return {
      '/swarm': {
        ID: cluster.id,
        Spec: cluster.spec,
        DataPathPort: this.dataPathPort,
        JoinTokens: { Manager: token('manager'), Worker: token('worker') },
      },
      '/nodes': cluster.nodes.map((node) => ({
        ID: node.id,
        Description: { Hostname: node.host },
        Status: { State: node.state, Addr: node.address },
        ManagerStatus:
          node.role === 'manager'
            ? {
                Reachability: node.state === 'down' ? 'unreachable' : 'reachable',
                Addr: `${node.address}:2377`,
              }
            : null,
      })),
      '/shoal/encryption': {
        State: cluster.isEncrypted ? 'on' : 'off',
        Nodes: cluster.nodes.map(({ id }) => ({ ID: id, Sends: 'encrypted' })),
      },
      '/shoal/doctor': doctorReport(cluster),
    }[path];
  }
}

function doctorReport({ nodes }: FakeCluster) {
  const Findings = nodes
    .filter(({ state }) => state === 'down')
    .map(({ host }) => ({ Status: 'fail', Nodes: [host], From: [], Message: 'down', Fix: '' }));
  const Status = Findings.length > 0 ? 'fail' : 'ok';
  const Nodes = nodes.map(({ id, host }) => ({ ID: id, Name: host }));
  return {
    Status,
    Scope: 'cluster',
    Nodes,
    Checks: [{ Name: 'nodes', Description: '', Status, Findings }],
  };
}
