// Runs a script in a cluster of one manager and two workers, without faults or latencies.
import { Proposer } from '../../../manager/proposer/proposer.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { calmOptions } from '../runner/options.ts';
import { runSeed, type RunRequest } from '../runner/run-seed.ts';
import { Points, withPoints } from './points.ts';
import { Scene } from './scene.ts';

const options = {
  ...calmOptions(1),
  managers: 1,
  workers: 2,
  composeSteps: 1,
  probes: 0,
  autolock: 0,
  heartbeatMs: 5000,
  linkMs: 0,
  diskMs: 0,
  engineCallMs: 0,
  engineEventMs: 0,
  handOverMs: 0,
  skewMs: 0,
  budgetRows: 4096,
  snapshotEntries: 10_000,
  segmentBytes: 131_072,
  historyLimit: 5,
};

/** Returns the script's result. Throws its error, or the violation of an invariant. */
export async function inScene<Result>(
  script: (scene: Scene) => Promise<Result>,
  more: Pick<RunRequest, 'tolerates' | 'traceSink'> = {},
): Promise<Result> {
  const points = new Points();
  using _ = holdWrites(points);
  let ended: PromiseSettledResult<Result>;
  const { violation } = await runSeed({
    seed: 1,
    options,
    planted: withPoints(points),
    ...more,
    // A script may leave a service stopped or a node removed, so the cluster need not converge.
    convergenceMs: 0,
    script: async (world) => {
      [ended] = await Promise.allSettled([script(new Scene(world, points))]);
    },
  });
  if (ended?.status === 'rejected') throw ended.reason;
  if (!ended || (violation && violation.invariant !== 'liveness'))
    throw new Error(`${violation.invariant}: ${violation.detail}`);
  return ended.value;
}

/** No port is called under a stack's lock, so these points lie before some of the writes. */
function holdWrites(points: Points): Disposable {
  const submit = Reflect.get(Proposer.prototype, 'submit');
  Proposer.prototype.submit = function (set, signal) {
    const write = () => submit.call(this, set, signal);
    const point = set.ops.map(({ op }) => pointOf(op)).find(Boolean);
    return point ? points.pass(point, signal).then(write) : write();
  };
  return { [Symbol.dispose]: () => void (Proposer.prototype.submit = submit) };
}

function pointOf({ kind, value }): string | undefined {
  if (value.object?.kind === 'releasePart') return 'staging';
  if (value.value?.kind === 'stackMemory') return 'remember';
  return kind === 'delete' && value.table === Table.services ? 'remove service' : undefined;
}
