// Which operation goes first. docs/reference/operations.md is generated from this file.

/** What becomes of a wanted operation that meets an activity. With `interrupt` it proceeds, and may cut the activity. */
export type Outcome = 'proceed' | 'wait' | 'refuse' | 'interrupt';

/** The columns: what a person or a schedule wants. */
// prettier-ignore
export const operationKinds = [
  'deploy', 'update', 'rollback', 'data-rollback',
  'one-off', 'job', 'cron',
  'stop', 'start', 'restart', 'remove', 'expiry',
  'move', 'restore', 'backup', 'drain', 'delete', 'way-out',
] as const;

export type OperationKind = (typeof operationKinds)[number];

/** The rows: what a stack or a volume is doing. activities.ts derives them from the store. */
export type ActivityKind =
  | 'staging'
  | 'removal'
  | 'expiry'
  | 'update-start'
  | 'update'
  | 'release'
  | 'data-rollback'
  | 'swap'
  | 'held'
  | 'command'
  | 'job'
  | 'one-off'
  | 'copying'
  | 'finishing'
  | 'resuming'
  | 'waiting'
  | 'waiting-backup'
  | 'draining'
  | 'reboot'
  | 'maintenance';

type Row<Columns = typeof operationKinds> = { readonly [At in keyof Columns]: Outcome };

const _ = 'proceed';
const W = 'wait';
const R = 'refuse';
const I = 'interrupt';

/**
 * No cycle of waits is possible. A release waits only before its checkpoint, and is waited for only afterwards. A volume operation
 * that waits is waited for only by schedules and other volume operations. A job waits only before it has a node.
 */
// prettier-ignore
export const table: Readonly<Record<ActivityKind, Row>> = {
  //                 deploy         one-off     stop              move
  //                 |  update      |  job      |  start          |  restore
  //                 |  |  rollback |  |  cron  |  |  restart     |  |  backup
  //                 |  |  |  data  |  |  |     |  |  |  remove   |  |  |  drain
  //                 |  |  |  |     |  |  |     |  |  |  |  expiry|  |  |  |  delete
  //                 |  |  |  |     |  |  |     |  |  |  |  |     |  |  |  |  |  way-out
  staging:          [R, W, R, R,    R, _, _,    W, W, W, R, W,    _, _, _, _, _, _],
  removal:          [R, W, R, R,    R, _, _,    W, W, W, R, W,    R, R, W, _, _, _],
  expiry:           [R, W, R, R,    R, _, _,    _, _, _, R, _,    _, _, _, _, _, _],
  'update-start':   [I, W, I, I,    W, W, W,    I, W, W, I, W,    W, W, W, W, _, I],
  update:           [W, W, I, R,    W, W, W,    I, W, W, I, W,    W, W, W, W, _, I],
  release:          [R, W, I, R,    R, W, W,    I, W, W, I, W,    W, W, W, W, _, I],
  'data-rollback':  [R, W, I, R,    R, W, W,    W, W, W, I, W,    W, W, W, W, _, I],
  swap:             [R, W, R, R,    R, W, W,    W, W, W, R, W,    W, W, W, W, _, I],
  held:             [_, W, _, _,    W, W, W,    _, R, R, _, _,    _, _, _, _, _, _],
  command:          [_, W, _, _,    _, _, W,    _, _, _, I, I,    _, _, _, _, _, _],
  job:              [W, W, I, I,    _, _, _,    I, _, W, I, I,    W, W, W, W, _, I],
  'one-off':        [W, W, I, I,    _, _, _,    I, _, W, I, I,    W, W, W, W, _, I],
  copying:          [W, W, _, W,    _, _, _,    _, _, _, _, _,    R, R, W, W, R, I],
  finishing:        [W, W, _, W,    W, W, W,    _, _, _, _, _,    R, R, W, W, R, I],
  resuming:         [W, W, _, _,    W, W, W,    _, _, _, _, _,    _, _, W, _, _, _],
  waiting:          [_, W, _, I,    _, _, W,    _, _, _, _, _,    R, R, W, W, R, I],
  'waiting-backup': [_, W, _, I,    _, _, W,    _, _, _, _, _,    I, I, _, W, R, I],
  draining:         [_, W, _, _,    _, _, _,    _, _, _, _, _,    _, _, W, _, _, _],
  reboot:           [W, W, _, _,    _, _, _,    _, _, _, _, _,    _, _, _, _, _, _],
  maintenance:      [_, W, _, _,    _, _, _,    _, _, _, _, _,    _, _, _, _, _, _],
};

export function outcomeOf(first: ActivityKind, second: OperationKind): Outcome {
  return table[first][operationKinds.indexOf(second)] ?? 'proceed';
}
