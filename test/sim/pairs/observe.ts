// Runs one ordered pair of operations, and says what their users see. It does not read the table.
import { CheckpointState } from '../../../proto/gen/objects.ts';
import type { Outcome } from '../../walk/cluster.ts';
import { inScene } from './calm-world.ts';
import { drivers, type Driver, type Place } from './drivers.ts';
import { holds, type Hold } from './holds.ts';
import type { Scene } from './scene.ts';
import { decideByTable } from '../../../manager/images/updates/rules/obstacles.ts';

/** How long a second operation gets to take effect, and how long its effect gets to harm the first. */
const effectMs = 20_000;
const harmMs = 5000;
/** A timed second operation is due this long after the first has begun. */
const leadMs = 15_000;
/** How long both get to end. It is less than any timeout that could end a wait. */
const endMs = 100_000;

/** The end of each operation; undefined if it has not ended. */
type Ends = Partial<Record<Place, Outcome>>;

export interface Observation extends Ends {
  /** What the second operation did while the first was held. */
  readonly response: 'acted' | 'waited' | 'failed';
  /** Only in a brief observation. */
  readonly begun?: string;
  /** Only in a brief observation: the table holds the stack's schedule back. */
  readonly isScheduleHeld?: boolean;
  /** The first operation was cut, has failed or has not ended. */
  readonly isHarmed?: boolean;
  /** The jobs that were stopped, or that lost their database. */
  readonly cutJobs?: readonly string[];
  /** The stack's last release has a checkpoint. */
  readonly hasCheckpoint?: boolean;
}

/** A brief observation ends with the response, and lets neither operation finish. */
export function observe(
  first: keyof typeof holds,
  second: keyof typeof drivers,
  { traceSink, isBrief = false }: { traceSink?: (line: string) => void; isBrief?: boolean } = {},
): Promise<Observation> {
  // T10 knows no reboot, whose drain stops containers and keeps their tasks.
  const tolerates = ({ invariant }) => invariant === 'T10' && first === 'reboot';
  return inScene((scene) => meet(scene, holds[first], drivers[second], isBrief), {
    tolerates,
    traceSink,
  });
}

async function meet(
  scene: Scene,
  hold: Hold,
  second: Driver,
  isBrief: boolean,
): Promise<Observation> {
  const { points, world } = scene;
  const cast = { blocker: hold.blocker, first: hold.driver, second };
  const places = Object.keys(cast).filter((place) => cast[place]);
  const ends: Ends = {};
  const begin = (place: Place) =>
    world.spawn(place, async () => void (ends[place] = await cast[place].run(scene, place)));
  const dueInMs = () => second.dueInMs?.(scene) ?? 0;
  for (const place of places) cast[place].declare?.(scene, place);
  await scene.open();
  for (const place of places) await cast[place].prepare?.(scene, place);
  await world.sleep(Math.max(2000, dueInMs() - leadMs));

  points.arm(hold.point);
  begin(places[0]);
  await scene.until(() => points.isHolding || ends.first, endMs);
  if (!points.isHolding) throw new Error(`no operation is at "${hold.point}": ${ends.first?.text}`);
  if (hold.blocker) begin('first');
  await world.sleep(hold.blocker ? (hold.driver.dueInMs?.(scene) ?? 0) + 4000 : 1000);

  const isFirstHeld = !hold.blocker && !ends.first;
  const before = second.effect?.(scene, 'second');
  const hasActed = () => second.effect?.(scene, 'second') !== before || ends.second?.code === 0;
  begin('second');
  await scene.until(() => hasActed() || ends.second, Math.max(effectMs, dueInMs() + 10_000));
  const response = hasActed() ? 'acted' : ends.second ? 'failed' : 'waited';
  const { view } = world.manager;
  const isScheduleHeld = decideByTable(view, 'shop', view.clusterMs).kind !== 'go';
  if (isBrief) return { ...ends, response, begun: scene.begun, isScheduleHeld };
  if (hasActed()) await world.sleep(harmMs);

  points.release();
  await scene.until(() => places.every((place) => ends[place]), endMs);
  const checkpoint = scene.releases?.history.at(-1)?.checkpoint;
  return {
    ...ends,
    response,
    isHarmed: (isFirstHeld && points.wasCut) || ends.first?.code !== 0,
    cutJobs: scene.runs.filter(({ end }) => end === 'cut').map(({ name }) => name),
    hasCheckpoint: checkpoint?.state === CheckpointState.checkpointKept,
  };
}

/** In the words of the table. */
export function outcomeSeen({ response, isHarmed }: Observation): string {
  const outcome = { acted: 'proceed', waited: 'wait', failed: 'refuse' }[response];
  if (!isHarmed) return outcome;
  return response === 'acted' ? 'interrupt' : `${outcome}, then interrupt`;
}
