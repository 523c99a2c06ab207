import { counted } from '../../../../common/pure/text/phrases.ts';
import type { DrainedTask, RebalanceMove, RebalanceReport } from '../../../../proto/http/moves.ts';
import type { DrainedVolume } from '../../../../proto/http/volumes.ts';
import { printableLines } from '../../../render/text.ts';

/** Renders a rebalance plan: the tasks per node, each move, and what stays and why. */
export function renderPlan({ Moves, NotMoved, Nodes }: RebalanceReport): string {
  const column = (key: keyof (typeof Nodes)[number]): string =>
    Nodes.map((node) => node[key]).join('/');
  const spread = `spread ${column('Before')} (${column('Node')})`;
  const summary =
    Moves.length === 0
      ? `${spread}: nothing to move`
      : `${spread} -> ${column('After')} with ${counted(Moves.length, 'move')}, start-first`;
  return printableLines([
    summary,
    ...Moves.map((move) => `  ${describeMove(move)}`),
    ...NotMoved.map(({ Service, Reason }) => `not moved: ${Service} (${Reason})`),
  ]);
}

/** Describes the progress of one move, such as `web.3 n1 -> n3: done`. */
export function moveProgress(move: RebalanceMove): string {
  const message = move.Message === '' ? '' : ` (${move.Message})`;
  return `${describeMove(move)}: ${move.State}${message}`;
}

function describeMove({ Service, Slot, From, To }: RebalanceMove): string {
  return `${Service}.${Slot} ${From} -> ${To}`;
}

/** Renders what a drain is going to do with the node's tasks. */
export function renderDrainPlan(node: string, tasks: readonly DrainedTask[]): string {
  const orderOf = ({ StopsFirst, Awaits, Stays }: DrainedTask): string => {
    if (Stays) return 'stays';
    const order = StopsFirst ? `stops first (${StopsFirst})` : 'stops once its replacement runs';
    return Awaits ? `waits for ${Awaits}, then ${order}` : order;
  };
  return printableLines([
    `${node}: ${counted(tasks.length, 'task')}`,
    ...tasks.map((task) => `  ${task.Name} ${orderOf(task)}`),
  ]);
}

/** Renders what a drain is going to do with the node's volumes; empty if it has none. */
export function renderDrainedVolumes(node: string, volumes: readonly DrainedVolume[]): string {
  if (volumes.length === 0) return '';
  const lines = volumes.map((volume) => `  ${drainedVolumeLine(volume)}`);
  return printableLines([`${node}: ${counted(volumes.length, 'volume')}`, ...lines]);
}

/** Such as `pgdata (db) moves to another node`. */
export function drainedVolumeLine({ Name, Services, Text }: DrainedVolume): string {
  return `${Name}${Services.length === 0 ? '' : ` (${Services.join(', ')})`} ${Text}`;
}

/** Describes the progress of one task, such as `web.2: stopping, replacement running on n4`. */
export function drainProgress(task: DrainedTask): string {
  const { Name, State, Replacement, Obstacle, Awaits, Stays } = task;
  if (Stays) return `${Name}: stays on the node, because ${Stays}`;
  if (Awaits) return `${Name}: waiting for ${Awaits}`;
  if (Obstacle !== undefined)
    return `${Name}: keeps running as the last serving replica: ${Obstacle}`;
  const own = `${Name}: ${State === 'unknown' ? 'node is down' : State}`;
  if (Replacement === undefined) return own;
  const node = Replacement.Node === '' ? '' : ` on ${Replacement.Node}`;
  const error = Replacement.Error === '' ? '' : ` (${Replacement.Error})`;
  return `${own}, replacement ${Replacement.State}${node}${error}`;
}
