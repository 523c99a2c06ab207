import { ownerOf } from '../disk-owner.ts';
import { systemCalendar } from '../../../common/platform/calendar.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { ByteStream, StreamHandler, StreamTarget } from '../../../common/ports/streams.ts';
import type { VolumeCopier } from '../../../proto/ports/volume-copier.ts';
import type { VolumeHost } from '../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { acceptedStream } from '../../../proto/streams/connect.ts';
import { FramedStream } from '../../../proto/streams/framed-stream.ts';
import { memoryConnection } from '../../../common/run/rpc/memory-connection.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { activeOperation, beginOperation } from '../../../manager/volumes/rules/changes.ts';
import { createOp } from '../../../manager/store/ops.ts';
import type { VolumeRow } from '../../../manager/store/tables/volumes.ts';
import { leadVolumes } from '../../../manager/volumes/cluster-volumes.ts';
import {
  newNodeDescription,
  newNodeStatus,
  newTaskDesired,
  newTaskNetwork,
  newTaskPlacement,
  newVolume,
  newVolumeHome,
  NodeState,
  Table,
  TaskState,
  VolumeOperationKind,
} from '../../../proto/gen/objects.ts';
import * as specs from '../../../proto/gen/specs.ts';
import { LocalCopies, type CopyRepair } from '../../../worker/volumes/local-copies.ts';
import { moveDestination } from '../../../worker/volumes/moves/move-destination.ts';
import { moveSource } from '../../../worker/volumes/moves/move-source.ts';
import { KeptLog } from '../fakes/kept-log.ts';
import { noSigner } from '../fakes/no-signer.ts';
import { notFaked } from '../fakes/not-faked.ts';
import { StoreProposer } from '../manager/store-proposer.ts';

export const lineage = 'lineage';

/** A node that serves both ends of moves. */
export class MoveNode<Host extends VolumeHost> {
  readonly host: Host;
  readonly copies: LocalCopies;
  readonly copier: VolumeCopier;
  readonly handlers: StreamHandler[];
  readonly repair: CopyRepair = { isNeeded: async () => false, run: async () => undefined };
  /** Aborted while the node's daemon is down. */
  daemon = new AbortController();

  constructor(nodeId: string, host: Host, copier: VolumeCopier, clock: Clock) {
    this.host = host;
    this.copier = copier;
    this.copies = new LocalCopies({
      room: ownerOf(host, { clock }),
      nodeId,
      host,
      changed: () => undefined,
    });
    const parts = { copies: this.copies, copier, repair: this.repair, clock };
    this.handlers = [moveSource(parts), moveDestination(parts)];
  }
}

/** A leader's volume keeper over a store in this process, and the nodes `a` and `b`, connected by in-memory streams. */
export class MoveRig<Host extends VolumeHost> implements AsyncDisposable {
  readonly proposer = new StoreProposer();
  readonly a: MoveNode<Host>;
  readonly b: MoveNode<Host>;
  readonly #clock: Clock;
  readonly #served: Promise<void>[] = [];
  #leader = new TaskGroup();
  #moves = 0;
  channelTo = (): RpcChannel => {
    throw new ShoalError('unavailable', 'the rig has no calls');
  };

  constructor(clock: Clock, partsOf: (nodeId: string) => readonly [Host, VolumeCopier]) {
    this.#clock = clock;
    this.a = new MoveNode('a', ...partsOf('a'), clock);
    this.b = new MoveNode('b', ...partsOf('b'), clock);
    for (const hostname of ['a', 'b']) {
      const description = newNodeDescription({ hostname });
      const status = newNodeStatus({ state: NodeState.nodeReady, description });
      this.proposer.fixture.node(hostname, { status });
    }
    this.#lead();
  }

  get volumes(): readonly VolumeRow[] {
    return this.proposer.view.rows(Table.volumes);
  }

  get isMoving(): boolean {
    return this.volumes.some((row) => activeOperation(row) !== undefined);
  }

  /** The home, its generation and the error of the last move, of the first volume. */
  get outcome(): { home: string; generation: number; error: string } {
    const [row] = this.volumes;
    const error = row?.operation?.error ?? '';
    return { home: row?.home.nodeId ?? '', generation: row?.home.generation ?? 0, error };
  }

  /** Makes `a` the home of a volume, at generation 1. */
  addHome(id: string, established = true, hadData = false): void {
    const home = newVolumeHome({ nodeId: 'a', generation: 1, lineage, established, hadData });
    const value = newVolume({ id, home });
    this.proposer.fixture.change({ ops: [createOp({ kind: 'volume', value })] });
  }

  /** Adds a service that mounts the volume, with a task on each node. A task whose node id is empty waits for a node. */
  addTasks(source: string, nodeIds: readonly string[]): void {
    const { fixture } = this.proposer;
    const mounts = [specs.newMount({ type: specs.MountType.volume, source })];
    const task = specs.newTaskSpec({ container: specs.newContainerSpec({ mounts }) });
    const defaultPolicy = specs.VolumePolicy.volumesExclusive;
    const volumes = specs.newVolumeSettings({ defaultPolicy, firstSlot: 1 });
    fixture.service('db', { spec: specs.newServiceSpec({ name: 'db', task, volumes }) });
    for (const nodeId of nodeIds)
      fixture.task(`task-${nodeId}`, {
        serviceId: 'db',
        desired: newTaskDesired({ state: TaskState.running }),
        network: newTaskNetwork({ allocatedAtMs: 1 }),
        placement: nodeId === '' ? undefined : newTaskPlacement({ nodeId, placedAtMs: 1 }),
      });
  }

  /** Begins a move of all volumes. */
  begin(toNodeId: string, overwrite = false): void {
    this.#moves += 1;
    const kind = VolumeOperationKind.operationMove;
    const fields = { id: `move${this.#moves}`, kind, startedAtMs: 1, toNodeId, overwrite };
    this.proposer.fixture.change({
      ops: [...beginOperation(this.volumes, fields)],
    });
  }

  /** Calls `action` when the leader is about to stop the tasks: after the live passes, and before the last one. */
  beforeStop(action: () => Promise<void> | void): void {
    this.proposer.answerOnce(async (set) => {
      await action();
      return this.proposer.commit(set);
    });
  }

  /** Ends the leader's term, and starts a new leader that knows only the store. */
  changeLeader(): void {
    this.#leader.abort();
    this.#leader = new TaskGroup();
    this.#lead();
  }

  async openStream(
    { nodeId, handler, request }: StreamTarget,
    signal: AbortSignal,
  ): Promise<ByteStream> {
    const node = nodeId === 'a' ? this.a : this.b;
    if (node.daemon.signal.aborted) throw new ShoalError('unavailable', 'the node has no session');
    const [near, far] = memoryConnection(node.daemon.signal);
    const stream = new FramedStream(far, this.#clock, new AbortController().signal);
    const serve = async (): Promise<void> => {
      await node.handlers.find(({ name }) => name === handler)?.serve(stream, request);
      stream.end();
    };
    this.#served.push(serve().then(stream.close.bind(stream), stream.close.bind(stream)));
    return await acceptedStream(near, this.#clock, signal);
  }

  /** Resolves once the nodes have finished serving every stream so far. */
  async nodesIdle(): Promise<void> {
    await Promise.all(this.#served);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#leader[Symbol.asyncDispose]();
    for (const { daemon } of [this.a, this.b]) daemon.abort();
    await this.nodesIdle();
  }

  #lead(): void {
    const { proposer } = this;
    const parts = {
      proposer,
      subscribe: proposer.subscribe,
      newSetId: proposer.newSetId,
      channelTo: () => this.channelTo(),
      streams: this,
      nodeId: asId<'node'>('n1'),
      sha256: (bytes) => noSigner.sha256(bytes),
      calendar: systemCalendar,
      images: { fetchForMove: async () => undefined },
      takeBackup: notFaked('takeBackup'),
      clock: this.#clock,
      log: new KeptLog(),
    };
    this.#leader.spawn('leader', (signal) => leadVolumes(parts, proposer.fixture.term, signal));
  }
}
