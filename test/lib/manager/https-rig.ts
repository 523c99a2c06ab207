import { vi } from 'vitest';

import { NodeClock } from '../../../common/platform/clock.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { noMetrics, type Collector } from '../../../common/ports/metrics.ts';
import type { AcmeChange } from '../../../proto/ports/route-api.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { X509Signer } from '../../../manager/ca/signer/x509-signer.ts';
import { ControlApi } from '../../../manager/api.ts';
import { nodeHttpsPlatform } from '../../../manager/https/platform/node-https-platform.ts';
import type { HttpsPlatform, Lego } from '../../../manager/https/port.ts';
import { RouteCertificates } from '../../../manager/https/route-certificates.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { newProxyCertificates } from '../../../proto/gen/node.ts';
import * as objects from '../../../proto/gen/objects.ts';
import * as specs from '../../../proto/gen/specs.ts';
import type { RouteCertificate } from '../../../proto/http/routes.ts';
import { challengeChecksHandlers } from '../../../proto/rpc/certificates.ts';
import { CertificateFollower } from '../../../worker/agent/certificate-follower.ts';
import { CertificateTable } from '../../../worker/dataplane/http/certificate-table.ts';
import { context, ControlRig, spec } from './control-rig.ts';
import { KeptLog } from '../fakes/kept-log.ts';

const realClock = new NodeClock();
const platform = nodeHttpsPlatform(new X509Signer());

/** A test node: its agent's RPC server, and the TLS certificate table that its proxy would hold. */
interface RigNode {
  readonly table: CertificateTable;
  readonly calls: MemoryRpcServer;
  isListening: boolean;
}

export function tlsService(name: string, host: string, tls: string, path = '/'): specs.ServiceSpec {
  const labels = { 'shoal.http.host': host, 'shoal.http.tls': tls, 'shoal.http.path': path };
  return spec(name, { labels: new Map(Object.entries(labels)) });
}

export function until<Value>(check: () => Value | Promise<Value>): Promise<NonNullable<Value>> {
  return vi.waitUntil(check, { timeout: 20_000, interval: 5 }) as Promise<NonNullable<Value>>;
}

/**
 * A manager's HTTPS certificate service over a real store and real cryptography, with two nodes.
 * There is no leader until `lead` is called.
 */
export class HttpsRig implements AsyncDisposable {
  readonly #control = new ControlRig();
  readonly proposer = this.#control.proposer;
  readonly log = new KeptLog();
  readonly nodes = new Map<string, RigNode>();
  readonly collectors = new Set<Collector>();
  /**
   * Handles the manager's requests to ACME servers. By default every request fails with "connection
   * refused".
   */
  request: HttpsPlatform['request'] = () => Promise.reject(new Error('connection refused'));
  requests = 0;
  /** A lego that has every provider and publishes nothing. Tests replace its methods. */
  readonly lego: Lego = {
    installation: async () => '',
    check: async () => undefined,
    withRecord: (_, validate) => validate(),
  };
  #aheadMs = 0;
  /**
   * A real-time clock whose sleeps of up to 5 seconds run twenty times faster. `lead` and `skip`
   * can move it forward.
   */
  readonly clock: Clock = {
    nowMs: () => realClock.nowMs() + this.#aheadMs,
    wallMs: () => realClock.wallMs() + this.#aheadMs,
    sleep: (ms, signal) => realClock.sleep(ms <= 5000 ? ms / 20 : ms, signal),
  };
  readonly #group = new TaskGroup();
  #leading: TaskGroup | undefined;
  readonly #certificates = new RouteCertificates({
    platform: {
      ...platform,
      lego: this.lego,
      request: (request, signal) => {
        this.requests += 1;
        return this.request(request, signal);
      },
    },
    proposer: this.proposer,
    subscribe: this.proposer.subscribe,
    sessionSignal: () => this.#group.signal,
    channelTo: (id) => this.node(id).calls.channel(peer('n1')),
    newSetId: this.proposer.newSetId,
    clock: this.clock,
    log: this.log,
    metrics: {
      ...noMetrics,
      collector: (collect) => {
        this.collectors.add(collect);
        return () => this.collectors.delete(collect);
      },
    },
  });
  readonly api = new ControlApi({ ...this.#control.parts, certificates: this.#certificates });

  constructor() {
    this.#control.ids = Array.from({ length: 20 }, (_, index) => `id${index + 10}`);
    const cluster = objects.newCluster({
      id: 'c1',
      spec: specs.newClusterSpec({ name: 'default' }),
      lifecycle: objects.newClusterLifecycle({ level: newestLevel }),
    });
    this.proposer.fixture.change({ ops: [createOp({ kind: 'cluster', value: cluster })] });
    this.#control.addIngress();
    this.addNode('n1');
    this.addNode('n2');
  }

  addNode(id: string): RigNode {
    const description = objects.newNodeDescription({
      hostname: id,
    });
    const status = objects.newNodeStatus({ state: objects.NodeState.nodeReady, description });
    this.proposer.fixture.node(id, { status });
    const table = new CertificateTable();
    const follower = new CertificateFollower({
      proxy: {
        setCertificates: async (value) => {
          table.replace(newProxyCertificates(value));
        },
      },
      servesHost: () => this.node(id).isListening,
      clock: this.clock,
      log: this.log,
    });
    const calls = new MemoryRpcServer(challengeChecksHandlers(follower), this.clock);
    this.nodes.set(id, { table, calls, isListening: true });
    const channel = new MemoryRpcServer(this.#certificates.handlers, realClock).channel(peer(id));
    this.#group.spawn(id, (signal) => follower.serve(channel, 'session', signal));
    return this.node(id);
  }

  node(id: string): RigNode {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /** Stops the current leader, moves the clock forward by `laterMs`, and starts a new leader. */
  async lead(laterMs = 0): Promise<void> {
    await this.#leading?.[Symbol.asyncDispose]();
    this.skip(laterMs);
    this.#leading = new TaskGroup();
    this.#leading.spawn('leader', (signal) => this.#certificates.lead(0, signal));
    await until(() => this.collectors.size > 0);
  }

  skip(durationMs: number): void {
    this.#aheadMs += durationMs;
  }

  async configure(acme: AcmeChange): Promise<specs.AcmeSettings | undefined> {
    return (await this.api.routes.updateSettings(context, { acme })).acme;
  }

  setProvider(zone: string, fields: Partial<objects.DnsProvider> = {}) {
    return this.api.routes.dns.put(
      context,
      zone,
      objects.newDnsProvider({ name: 'rfc2136', ...fields }),
    );
  }

  /** Starts the manager's checks of lego, and returns a function that reads their warning. */
  watchLego(): () => string | undefined {
    this.#group.spawn('lego', (signal) => this.#certificates.lego.run(signal));
    return () => this.#certificates.lego.warning;
  }

  async create(...args: Parameters<typeof tlsService>): Promise<void> {
    await this.api.createService(context, tlsService(...args));
  }

  async update(...args: Parameters<typeof tlsService>): Promise<void> {
    const { meta } = await this.api.getService(context, args[0]);
    await this.api.updateService(context, args[0], meta.version, tlsService(...args));
  }

  status(host: string): RouteCertificate | undefined {
    return this.#certificates.statuses().get(host);
  }

  /** Waits until every node has the same certificate for `host`, other than `old`, and returns its chain. */
  served(host: string, old?: string): Promise<string> {
    return until(() => {
      const all = [...this.nodes.values()].map(({ table }) => table.certificateFor(host)?.chainPem);
      return new Set(all).size === 1 && all[0] !== old ? all[0] : undefined;
    });
  }

  get rowIds(): string[] {
    return this.proposer.view.rows(objects.Table.certificates).map(({ id }) => id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#leading?.[Symbol.asyncDispose]();
    await this.#group[Symbol.asyncDispose]();
  }
}

function peer(id: string) {
  return { nodeId: asId<'node'>(id), clusterId: asId<'cluster'>('c1'), role: 'manager' } as const;
}
