import { Admin } from '../clients/admin.ts';
import { hasBadTask } from '../checks/final.ts';
import { Owner } from '../clients/owner.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/**
 * The longest wait before the operator runs `--force-new-cluster` after losing quorum, in virtual
 * milliseconds.
 */
const waitMsMax = 60_000;

/** How soon returning old managers must learn of the recovery, in virtual milliseconds. */
const toldMsMax = 30_000;

/**
 * The longest delay between the start of a forced cluster recovery and the injected crash, in
 * virtual milliseconds. It is short, so that the crash often interrupts the recovery.
 */
const recoveryMsMax = 40;

/**
 * Loses a majority of the managers at once and recovers on a survivor, as with `docker swarm init
 * --force-new-cluster`. The other survivors and replacement machines join again. For half of the
 * seeds the lost managers return, enough to form a quorum; they must learn of the recovery and
 * stop.
 *
 * The cluster was idle, so every manager had every change and none may be lost. Returns false, and
 * does nothing, if the cluster does not qualify.
 */
export async function loseMajority(world: World): Promise<boolean> {
  const random = world.random.fork('disaster');
  const managers = world.nodes.filter((node) => world.isManager(node));
  if (managers.length < 3 || !isAtRest(managers)) return false;
  const first = random.below(managers.length);
  const ordered = [...managers.slice(first), ...managers.slice(0, first)];
  const lost = ordered.splice(0, Math.floor(managers.length / 2) + 1);
  const oldIds = new Map(managers.map((node) => [node, node.nodeId]));
  const areAway = random.below(2) === 0;
  for (const node of lost) {
    if (areAway) world.losePower(node);
    else world.destroy(node);
  }
  await world.sleep(random.unit() * waitMsMax);
  const [last, ...left] = ordered;
  if (last === undefined) return false;
  const owner = new Owner(world);
  for (const node of areAway ? [...lost, ...left] : left) world.leaveBehind(node);
  world.spawn('end of the recovery', () => cutShort(world, last));
  await owner.recover(last);
  await startAgain(world, last);
  const admin = new Admin(world);
  for (const node of lost) world.spawn('power', () => world.restorePower(node));
  await world.sleep(toldMsMax);
  for (const node of [...lost, ...left]) {
    if (node.daemon?.isServing === true) {
      world.fail('R11', `${node.name} serves, though the cluster was recovered without it`);
    }
    if (node.isLeftBehind) await owner.leave(node);
  }
  if (areAway) world.seen.add('managers of before a recovery came back as a majority');
  for (const node of [...lost, ...left]) {
    await admin.remove(oldIds.get(node) ?? node.nodeId);
    await owner.join(node, 'manager');
  }
  world.seen.add('recovered from a lost majority');
  return true;
}

/**
 * For half of the seeds, kills and restarts the daemon in the middle of its `--force-new-cluster`
 * recovery.
 */
async function cutShort(world: World, node: SimNode): Promise<void> {
  const random = world.random.fork('cut short');
  if (random.below(2) === 0) return;
  const isUnderWay = (): boolean => node.daemon?.identity?.recoversAs !== undefined;
  while (!isUnderWay()) await world.sleep(1);
  await world.sleep(random.unit() * recoveryMsMax);
  if (!isUnderWay()) return;
  world.seen.add('recovery cut short');
  world.kill(node);
  await world.sleep(random.unit() * 1000);
  world.ensureUp(node);
}

/**
 * For half of the seeds, restarts the recovered daemon before any node joins, so that it must rely
 * on its own disk.
 */
async function startAgain(world: World, node: SimNode): Promise<void> {
  const random = world.random.fork('start again');
  if (random.below(2) === 0) return;
  await world.sleep(random.unit() * 1000);
  world.seen.add('recovered manager started again');
  world.kill(node);
  world.ensureUp(node);
}

/** True if no change is in flight between the managers. */
function isAtRest(managers: readonly SimNode[]): boolean {
  const views = managers.flatMap(({ daemon }) => daemon?.manager?.view ?? []);
  const revisions = new Set(views.map(({ revision }) => revision));
  const [view] = views;
  const isChanging = view?.services().some((service) => hasBadTask(view, service)) ?? true;
  return revisions.size === 1 && views.length === managers.length && !isChanging;
}
