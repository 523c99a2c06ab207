// Starts each operation as a user or a schedule does.
import { isDown } from '../../../manager/store/node-status.ts';
import { ReleaseState, Table } from '../../../proto/gen/objects.ts';
import type { Outcome } from '../../walk/cluster.ts';
import { applyAtOnce } from '../compose/update-plan.ts';
import { cronMs, oftenPattern } from './points.ts';
import { bystander, images, site, volume, work, type Scene } from './scene.ts';

/** A `blocker` is the job behind which a first operation waits. */
export type Place = 'blocker' | 'first' | 'second';
type Step<Result> = (scene: Scene, place: Place) => Result;

export interface Driver {
  /** Changes the project before its first deploy. */
  readonly declare?: Step<unknown>;
  /** Runs before either operation begins. */
  readonly prepare?: Step<Promise<unknown>>;
  /** Returns the time until a timed operation is due. */
  readonly dueInMs?: (scene: Scene) => number;
  /** Resolves at the operation's end. */
  readonly run: Step<Promise<Outcome>>;
  /** Returns a value that changes when the operation takes effect. A command that succeeds has taken effect too. */
  readonly effect?: Step<unknown>;
}

const lifetimeMs = 60_000;

const command = (line: string) => (scene: Scene) =>
  scene.shoal(line.replace('HOME', scene.home.name).replace('OTHER', scene.other.name));
const passing = (point: string) => (scene: Scene) => scene.points.count(point);
const specOf = (service: string) => (scene: Scene) => scene.service(service)?.current.version;
const outcome = (isGood: boolean, text = ''): Outcome => ({ code: isGood ? 0 : 1, text });
const secondRelease = (scene: Scene) =>
  scene.releases.history.length > 1 || scene.must(scene.deploy());

/** Resolves at the end of the next run of a program. */
async function nextRun(scene: Scene, name: string): Promise<Outcome> {
  const earlier = scene.runs.length;
  const end = () => scene.runs.slice(earlier).find((run) => run.name === name)?.end;
  await scene.until(end);
  return outcome(end() === 'done', end());
}

/** Each place has a job of its own, so that the rules for the runs of one job play no part. */
function job(kind: string, schedule: string): Omit<Driver, 'run'> {
  return {
    declare: ({ project }, place) => {
      const labels = { 'shoal.cron.schedule': schedule };
      // A drain of the home must not reach a blocker.
      const constraints = place === 'blocker' ? ['node.role==manager'] : undefined;
      project.services[`${kind}-${place}`] = work(`${kind}-${place}`, { labels, constraints });
    },
    effect: ({ points }, place) => points.count(`start ${kind}-${place}`),
  };
}

function start(idle: object): Driver {
  return {
    declare: ({ project }) => Object.assign(project.services, { idle }),
    prepare: (scene) => scene.must(scene.shoal('compose stop idle')),
    run: command('compose start idle'),
    effect: specOf('idle'),
  };
}

const update: Driver = {
  declare: ({ project }) => Object.assign(project.extension, { updates: applyAtOnce }),
  run: async (scene) => {
    const earlier = new Set(scene.releases?.history.map(({ id }) => id));
    const own = () =>
      scene.releases?.history.find(({ id, isScheduled }) => isScheduled && !earlier.has(id));
    for (const tag of Object.values(images)) scene.world.registry.publish(tag);
    // A schedule looks its tags up once a day, and `outdated` does so at once.
    do await scene.shoal('outdated');
    while (!(await scene.until(own, 60_000)));
    await scene.until(() => own()?.endedAtMs !== 0);
    return outcome(own()?.state === ReleaseState.releaseSucceeded, own()?.failure?.cause);
  },
  effect: specOf('db'),
};

/** The schedule of another stack, which stays healthy whatever happens to the first. */
const otherUpdate: Driver = {
  prepare: (scene) => {
    const app = {
      image: 'worker:1',
      restart: 'always',
      deploy: { placement: { constraints: ['node.role==manager'] } },
    };
    const project = { name: 'other', services: { app }, 'x-shoal': { updates: applyAtOnce } };
    return scene.must(scene.shoal('deploy other', JSON.stringify(project)));
  },
  run: async (scene) => {
    const last = () => scene.world.manager.view.row(Table.stacks, 'other').releases.history[1];
    scene.world.registry.publish('worker:1');
    await scene.shoal('outdated other');
    await scene.until(() => last()?.endedAtMs);
    return outcome(last().state === ReleaseState.releaseSucceeded, last().failure?.cause);
  },
  effect: ({ world }) => world.manager.view.row(Table.stacks, 'other').releases.history.length,
};

const remove: Driver = { run: command('stack rm shop'), effect: (scene) => !scene.service('db') };
const backup: Driver = { run: command(`volume backup ${volume}`), effect: passing('last upload') };

/** The name of a driver is its column in the table, with a variant after a colon. */
export const drivers = {
  deploy: { run: (scene) => scene.deploy(), effect: specOf('db') },
  'deploy:application': {
    run: (scene) => scene.deploy({ keepsDatabase: true }),
    effect: specOf('migrate'),
  },
  update,
  'update:other': otherUpdate,
  rollback: { prepare: secondRelease, run: command('stack rollback shop'), effect: specOf('db') },
  'data-rollback': {
    prepare: secondRelease,
    run: command('stack rollback shop --data'),
    effect: passing('swap'),
  },
  'one-off': {
    ...job('one-off', '0 0 * * *'),
    run: async (scene, place) => {
      const run = nextRun(scene, `one-off-${place}`);
      const started = await scene.shoal(`compose run --rm --detach one-off-${place}`);
      return started.code === 0 ? await run : started;
    },
  },
  job: {
    ...job('job', '0 0 * * *'),
    run: (scene, place) => scene.shoal(`job run shop_job-${place}`),
  },
  cron: {
    ...job('cron', oftenPattern),
    dueInMs: ({ world }) => cronMs - (world.clock.wallMs() % cronMs),
    run: (scene, place) => nextRun(scene, `cron-${place}`),
  },
  stop: { run: command('compose stop db'), effect: specOf('db') },
  start: start(bystander),
  'start:site': start(site),
  restart: { run: command('compose restart db'), effect: specOf('db') },
  remove,
  'remove:down': { ...remove, run: command('compose down') },
  'remove:volumes': { ...remove, run: command('stack rm shop --volumes') },
  expiry: {
    declare: ({ project }) => (project.flags = `--expires ${lifetimeMs / 1000}s`),
    dueInMs: ({ releases, world }) =>
      (releases?.preview?.deployedAtMs ?? 0) + lifetimeMs - world.clock.wallMs(),
    run: async (scene) => outcome(await scene.until(() => !scene.releases?.preview)),
    effect: remove.effect,
  },
  move: { run: command(`volume move ${volume} OTHER`), effect: passing('last pass') },
  restore: {
    prepare: (scene) => scene.must(backup.run(scene)),
    run: command(`volume restore ${volume}`),
    effect: passing('swap'),
  },
  backup,
  drain: { run: command('node drain --wait HOME'), effect: passing('last pass') },
  // It meets a service without data, so the cell of the move plays no part.
  'drain:bystander': {
    declare: ({ project }) =>
      (project.services.idle = { ...bystander, constraints: ['node.role==manager'] }),
    run: (scene) => scene.shoal(`node drain --wait ${scene.world.nodes[0].name}`),
    effect: (scene) => scene.world.manager.view.tasksOfService(scene.service('idle').id).length,
  },
  delete: {
    // The table is asked first, so this refusal means that it has let the removal pass.
    run: async (scene) => {
      const { code, text } = await scene.shoal(`volume rm ${volume}`);
      return outcome(code === 0 || text.includes('is in use by service shop_db'), text);
    },
  },
  'way-out': {
    run: (scene) => scene.request('DELETE', `/nodes/${scene.home.nodeId}`, { force: 'true' }),
  },
  'way-out:cancel-move': { run: command(`volume move ${volume} --cancel`) },
  'way-out:cancel-restore': { run: command(`volume restore ${volume} --cancel`) },
  'way-out:cancel-backup': { run: command(`volume backup ${volume} --cancel`) },
  'way-out:recover': {
    dueInMs: () => 30_000,
    run: async (scene) => {
      const { world, home } = scene;
      world.losePower(home);
      await scene.until(() => isDown(world.manager.view.node(home.nodeId)));
      return await command(`volume recover ${volume} --to OTHER --from empty`)(scene);
    },
  },
} satisfies Record<string, Driver>;
