// Brings the stack into each state that the table has a row for, and keeps it there.
import { ClusterLock } from '../../../cli/commands/cluster/lock.ts';
import { writeState } from '../../../cli/commands/cluster/reboot-state.ts';
import type { ActivityKind } from '../../../manager/operations/table.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { drivers, type Driver } from './drivers.ts';
import { bystander, slowStarter, volume, type Scene } from './scene.ts';

export interface Hold {
  readonly driver: Driver;
  /** Where the operation stays until it is let go. */
  readonly point: string;
  /** The job that stays at `point` in its place, so that the operation waits. */
  readonly blocker?: Driver;
  /** The column in which the operation waits for `blocker`. */
  readonly waitsAs?: string;
  /** The other rows of the table that are true at the same time. */
  readonly also?: readonly ActivityKind[];
}

const { signal } = new AbortController();
const done = { code: 0, text: '' };

/** A data rollback whose swap fails. Its user repeats it later. */
const failedSwap: Driver = {
  ...drivers['data-rollback'],
  run: async (scene) => {
    scene.points.broken = 'swap';
    await drivers['data-rollback'].run(scene);
    scene.points.broken = '';
    await scene.points.pass('failed');
    if (scene.releases?.hold) await drivers['data-rollback'].run(scene);
    return done;
  },
};

/** A drain whose move has failed, and is tried again once the link works. */
const failedDrain: Driver = {
  run: async (scene) => {
    const { points, home, world } = scene;
    points.broken = 'live pass';
    await scene.shoal(`node update --availability drain ${home.name}`);
    await scene.until(() => world.manager.view.row(Table.volumes, volume).operation?.error);
    points.broken = '';
    await points.pass('failed');
    return done;
  },
};

/** A restart of two services without data, whose second waits until the first is healthy. */
const slowRestart: Driver = {
  declare: ({ project }) => {
    const next = { ...bystander, depends_on: { slow: { condition: 'service_healthy' } } };
    Object.assign(project.services, { slow: slowStarter, next });
  },
  run: (scene) => scene.shoal('compose restart slow next'),
};

const scheduledBackup: Driver = {
  declare: ({ project }) => Object.assign(project.labels, { 'shoal.backup.schedule': '* * * * *' }),
  dueInMs: ({ world }) => 60_000 - (world.clock.wallMs() % 60_000),
  run: async (scene) => {
    const before = drivers.backup.effect(scene);
    await scene.until(() => drivers.backup.effect(scene) > before);
    return done;
  },
};

/** The requests of `cluster upgrade` or `cluster reboot` around their work over ssh. */
function maintenance(verb: 'upgrade' | 'reboot'): Driver {
  const run = async ({ api, world, home, points }: Scene) => {
    const context = { api, clock: world.clock };
    const turn = (to: string, state?: object) =>
      verb === 'reboot' && writeState(context, { id: home.nodeId }, { state, to }, signal);
    await using lock = new ClusterLock(context, { id: 'run', user: 'user' }, signal);
    if (verb === 'reboot') Object.assign(lock.turn, { nodeId: home.nodeId, dueAtMs: Infinity });
    await lock.acquire(verb);
    await turn('drain', { bootId: 'boot', availability: 'active' });
    await points.pass('ssh');
    if (world.manager.view.node(home.nodeId)) await turn('active');
    return done;
  };
  return { run };
}

const at = (name: keyof typeof drivers, point: string, ...also: ActivityKind[]): Hold => ({
  driver: drivers[name],
  point,
  also,
});
const behindJob = (name: keyof typeof drivers): Hold => ({
  ...at(name, 'job-blocker', 'job'),
  waitsAs: name,
  blocker: drivers.job,
});

/** The name of a hold is its row in the table, with a variant after a colon. */
export const holds = {
  staging: at('deploy', 'staging'),
  removal: at('remove', 'remember'),
  expiry: at('expiry', 'remove service'),
  'update-start': at('update', 'live copy'),
  update: at('update', 'migration', 'job'),
  release: at('deploy', 'migration', 'job'),
  'release:application': at('deploy:application', 'migration', 'job'),
  'release:checkpoint': at('deploy', 'live copy'),
  'data-rollback': at('data-rollback', 'stage', 'copying'),
  swap: at('data-rollback', 'swap', 'finishing', 'held'),
  'data-rollback:start': at('data-rollback', 'start', 'resuming'),

  held: { driver: failedSwap, point: 'failed' },
  command: { driver: slowRestart, point: 'health' },
  'command:database': {
    driver: { run: (scene) => scene.shoal('compose restart db web') },
    point: 'start',
  },
  job: at('job', 'job-first'),
  'job:cron': at('cron', 'cron-first'),
  'one-off': at('one-off', 'one-off-first'),
  copying: at('move', 'live pass'),
  'copying:restore': at('restore', 'stage'),
  'copying:backup': at('backup', 'live upload'),
  finishing: at('move', 'last pass'),
  'finishing:drain': at('drain', 'last pass'),
  'finishing:restore': at('restore', 'swap'),
  'finishing:backup': at('backup', 'last upload'),
  resuming: at('backup', 'start'),
  waiting: behindJob('move'),
  'waiting:restore': behindJob('restore'),
  'waiting:drain': behindJob('drain'),
  'waiting:backup': behindJob('backup'),
  'waiting-backup': { ...behindJob('backup'), driver: scheduledBackup },
  draining: { driver: failedDrain, point: 'failed' },
  reboot: { driver: maintenance('reboot'), point: 'ssh', also: ['maintenance', 'draining'] },
  maintenance: { driver: maintenance('upgrade'), point: 'ssh' },
} satisfies Record<string, Hold>;
