import { systemCalendar } from '../../../common/platform/calendar.ts';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import type { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { ControlApi } from '../../../manager/api.ts';
import type { ControlApiParts } from '../../../manager/api.ts';
import { createOp } from '../../../manager/store/ops.ts';
import {
  newNetwork,
  newNodeDescription,
  newNodeLifecycle,
  newNodeStatus,
  newServicePlacement,
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  newTaskStatus,
  newUnplacedTasks,
  NodeState,
  TaskState,
} from '../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newNetworkSpec,
  newNodeSpec,
  newReplicatedMode,
  newServiceMode,
  newServiceSpec,
  newTaskSpec,
  NodeRole,
} from '../../../proto/gen/specs.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { notFaked } from '../fakes/not-faked.ts';
import { putValue } from './store-fixture.ts';
import { StoreProposer } from './store-proposer.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { noCa } from '../fakes/no-signer.ts';

export const context: RequestContext = {
  actor: { kind: 'user', name: 'root' },
  traceId: 'trace',
  signal: new AbortController().signal,
};

/** Builds the spec of a replicated nginx service. */
export function spec(name: string, fields: Partial<ServiceSpec> = {}, replicas = 1): ServiceSpec {
  return newServiceSpec({
    name,
    task: newTaskSpec({
      container: newContainerSpec({ image: 'nginx:1', registryAuth: 'secret' }),
    }),
    mode: newServiceMode({ mode: { kind: 'replicated', value: newReplicatedMode({ replicas }) } }),
    ...fields,
  });
}

/** A log source without any output. */
export const noLogs: ControlApiParts['logs'] = {
  async *read() {},
};

/** The control API over a store in this process. */
export class ControlRig {
  readonly proposer = new StoreProposer();
  readonly clock = new VirtualClock();
  /** The ids that newly created services get, in order. */
  ids: string[] = ['s1', 's2', 's3', 's4'];
  /** If set, every write fails with this error. */
  refusal: ShoalError | undefined;
  /** Node ids of the managers that count as unreachable. */
  readonly silent = new Set<string>();
  readonly parts: ControlApiParts = {
    ca: noCa,
    calendar: systemCalendar,
    proposer: this.proposer,
    logs: noLogs,
    takeBackup: notFaked('takeBackup'),
    timeline: () => this.proposer.fixture.store.timeline(),
    wallMs: () => this.proposer.fixture.wallMs,
    leaderNodeId: () => 'n1',
    isReachable: ({ id }) => !this.silent.has(id),
    canGo: () => true,
    changes: { clock: this.clock, watch: (wake) => this.proposer.subscribe(wake) },
    newSetId: this.proposer.newSetId,
    newServiceId: () => asId<'service'>(this.ids.shift() ?? 'none left'),
    refusal: () => this.refusal,
  };
  readonly api: ControlApi = new ControlApi(this.parts);

  async create(wanted: ServiceSpec): Promise<string> {
    return (await this.api.createService(context, wanted)).id;
  }

  /** Stores the ingress network, which services need to publish ports. */
  addIngress(): void {
    const network = newNetwork({
      id: 'net1',
      spec: newNetworkSpec({ name: 'ingress', ingress: true }),
    });
    this.proposer.fixture.change({ ops: [createOp({ kind: 'network', value: network })] });
  }

  /**
   * Stores two nodes, the ingress network, and a scaled service with one task for each of its two
   * spec revisions.
   */
  async populate(): Promise<void> {
    const { fixture } = this.proposer;
    const status = newNodeStatus({
      state: NodeState.nodeReady,
      description: newNodeDescription({
        hostname: 'host1',
        engineLabels: new Map([['gpu', 'yes']]),
      }),
    });
    const lifecycle = newNodeLifecycle({ role: NodeRole.manager, managerAddress: '10.1.1.1:2377' });
    const labels = new Map([['zone', 'eu']]);
    fixture.node('n1', {
      spec: newNodeSpec({ role: NodeRole.manager, labels }),
      status,
      lifecycle,
    });
    fixture.node('n2', {
      status: newNodeStatus({ description: newNodeDescription({ hostname: 'host2' }) }),
    });
    this.addIngress();
    await this.create(spec('web', { labels: new Map([['tier', 'front']]) }, 2));
    fixture.task('old', {
      serviceId: 's1',
      slot: 1,
      desired: newTaskDesired({ state: TaskState.shutdown }),
      placement: newTaskPlacement({ nodeId: 'n1', placedAtMs: 5 }),
      status: newTaskStatus({ state: TaskState.running }),
    });
    const labelled = new Map([
      ['tier', 'front'],
      ['more', ''],
    ]);
    const scaled = spec('web', { labels: labelled }, 3);
    fixture.change({ ops: [putValue('s1', { kind: 'serviceSpec', value: scaled })] });
    fixture.task('new', {
      serviceId: 's1',
      slot: 2,
      desired: newTaskDesired({ state: TaskState.running }),
      network: newTaskNetwork({ allocatedAtMs: 3 }),
    });
    const specVersion = this.proposer.view.service(asId<'service'>('s1'))?.current.version ?? 0;
    const unplaced = [newUnplacedTasks({ specVersion, explanation: 'no suitable node' })];
    const placement = newServicePlacement({ unplaced });
    fixture.change({ ops: [putValue('s1', { kind: 'servicePlacement', value: placement })] });
  }
}
