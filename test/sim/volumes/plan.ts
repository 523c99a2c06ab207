import type { Random } from '../../../common/pure/random.ts';
import { VolumeOperationState } from '../../../proto/gen/objects.ts';
import { oneOf, type FaultKind, type SimOptions } from '../runner/options.ts';
import {
  hasPerNodeSlots,
  mountsOf,
  slotTemplate,
  type VolumeService,
  type VolumeServiceName,
} from './services.ts';

/** The services of one run. With fewer volumes, more commands meet on each. */
const casts: readonly (readonly VolumeServiceName[])[] = [
  ['pg'],
  ['pg'],
  ['shard'],
  ['app', 'indexer'],
  ['pg', 'shard', 'app', 'indexer'],
];
/** Images that stop at once, slowly or only when killed, and that start late. */
const images = ['web:1', 'web:1', 'lazy:1', 'stubborn:1', 'app:1', 'checked:1'];

export type VolumeAction =
  | {
      /** `deploy` updates the service, or creates it. `recreate` removes it first. */
      readonly kind: 'deploy' | 'recreate';
      readonly service: VolumeServiceName;
      readonly shape: VolumeService;
    }
  | { readonly kind: 'remove'; readonly service: VolumeServiceName }
  | { readonly kind: 'prune' }
  | VolumeCommand;

export interface VolumeCommand {
  /** `overwrite` and `cancel` are moves too. `kill` hits the volume's containers, and `drain` its home. */
  readonly kind:
    | 'move'
    | 'overwrite'
    | 'cancel'
    | 'adopt'
    | 'rm'
    | 'recover'
    | 'kill'
    | 'drain'
    | 'backup'
    | 'restore';
  readonly volume: string;
  /** Picks one of the nodes that suit the command when it is due. */
  readonly node: number;
  /** How long after its start a move is cancelled. It also scales the time and length of faults. */
  readonly afterMs: number;
  readonly fault?: {
    readonly kind: FaultKind;
    readonly at: 'source' | 'destination' | 'leader';
    /** The state that the operation must have reached. */
    readonly state: VolumeOperationState;
  };
}

/** Times are virtual milliseconds since cluster init. */
export interface VolumeOperation {
  /** The operation's id in the simulation plan: `v1`, `v2`, … */
  readonly id: string;
  readonly atMs: number;
  readonly action: VolumeAction;
}

const kinds: readonly VolumeAction['kind'][] = [
  ...(['deploy', 'deploy', 'deploy', 'deploy', 'deploy', 'recreate', 'remove'] as const),
  ...(['move', 'move', 'move', 'move', 'overwrite', 'cancel', 'cancel'] as const),
  ...(['prune', 'prune', 'rm', 'adopt', 'kill', 'drain', 'drain', 'recover'] as const),
  ...(['backup', 'restore', 'restore', 'recover'] as const),
];

/** The faults that are aimed at a volume's operation. Those named after managers hit workers too. */
const moveFaults: readonly FaultKind[] = [
  'managerKill',
  'managerPowerCut',
  'managerPowerCut',
  'cut',
  'pause',
  'engineRestart',
];

/** Plans the creation of the services, and then about one action every two seconds. */
export function drawVolumes(random: Random, options: SimOptions): readonly VolumeOperation[] {
  if (options.volumeClients === 0) return [];
  const shapes = new Map(oneOf(random, casts).map((name) => [name, drawService(random, name)]));
  const operations: Omit<VolumeOperation, 'id'>[] = [...shapes].map(([service, shape]) => ({
    atMs: random.unit() * 500,
    action: { kind: 'deploy', service, shape },
  }));
  for (let atMs = 2000; atMs < options.chaosMs; atMs += random.unit() * 4000)
    operations.push({ atMs, action: drawAction(random, shapes) });
  return operations
    .toSorted((left, right) => left.atMs - right.atMs)
    .map((operation, index) => ({ ...operation, id: `v${index + 1}` }));
}

function drawAction(random: Random, shapes: Map<VolumeServiceName, VolumeService>): VolumeAction {
  const kind = oneOf(random, kinds);
  const service = oneOf(random, [...shapes.keys()]);
  if (kind === 'prune') return { kind };
  if (kind === 'remove') return { kind, service };
  if (kind === 'deploy' || kind === 'recreate') {
    const before = shapes.get(service) ?? drawService(random, service);
    const shape = { ...before, ...drawChange(random, service, before) };
    shapes.set(service, shape);
    return { kind, service, shape };
  }
  const volume = oneOf<string>(random, mountsOf[service]).replace(
    slotTemplate,
    String(1 + random.below(2)),
  );
  const command = { kind, volume, node: random.below(60), afterMs: random.below(4000) };
  if (!['move', 'backup', 'restore'].includes(kind) || random.below(2) === 0) return command;
  const at = oneOf(random, ['source', 'destination', 'destination', 'leader'] as const);
  const { operationPreparing, operationStopping, operationDone } = VolumeOperationState;
  const state = oneOf(random, [operationPreparing, operationStopping, operationDone]);
  return { ...command, fault: { kind: oneOf(random, moveFaults), at, state } };
}

function drawService(random: Random, name: VolumeServiceName): VolumeService {
  return {
    image: oneOf(random, images),
    generation: 0,
    replicas: name === 'shard' ? 2 : 1,
    order: oneOf(random, ['stop-first', 'start-first'] as const),
    isLabelled: random.below(3) === 0,
    constraints: [],
  };
}

function drawChange(
  random: Random,
  name: VolumeServiceName,
  shape: VolumeService,
): Partial<VolumeService> {
  const node = `n${random.below(3)}`;
  const { generation } = shape;
  const mayGrow = name === 'shard' || hasPerNodeSlots(name, shape);
  return oneOf<Partial<VolumeService>>(random, [
    { generation: generation + 1 },
    { generation: generation + 1, order: 'start-first' },
    { image: oneOf(random, images), order: 'stop-first' },
    { replicas: oneOf(random, [0, 1, 1]) },
    { replicas: mayGrow && shape.replicas !== 2 ? 2 : 1 },
    { replicas: mayGrow && shape.replicas !== 2 ? 2 : 1 },
    { constraints: oneOf(random, [[], [`node.hostname==${node}`], [`node.hostname!=${node}`]]) },
  ]);
}
