import { seededRandom, type Random } from '../../../common/pure/random.ts';

/** Faults that change the cluster's membership. They are drawn separately from the others. */
export const membershipFaults = [
  'workerLeaves',
  'workerRemoved',
  'managerLeaves',
  'managerReplaced',
] as const;

/**
 * Faults that affect only the consensus thread. They are drawn separately from the other faults.
 */
export const threadFaults = ['consensusStall', 'consensusLate'] as const;

/** Faults of slow machines. Only runs with a Compose user have them. */
export const slowFaults = ['hostPause', 'starved', 'slowSyncs', 'hungDisk', 'hungEngine'] as const;

/** Faults that last until a person repairs them. Only walks have them. */
export const lastingFaults = [
  'engineStopped',
  'startRefused',
  'unpauseHangs',
  'imageWithdrawn',
  'diskFills',
] as const;

/** The seeds from this one on have a Compose user instead of the other clients. */
export const firstComposeSeed = 1_000_000_000;

const otherFaults = [
  'daemonKill',
  'managerKill',
  'powerCut',
  'managerPowerCut',
  'cut',
  'cutOneWay',
  'pause',
  'containerExit',
  'engineRestart',
  'engineLiveRestart',
  'engineHang',
  'eventGap',
  'proxyKill',
  'clockJump',
  'diskFailure',
  'drain',
  'slowDisk',
  'fullDisk',
  'diskCrash',
  'diskPowerCut',
  'engineSlow',
  'registryDown',
  'imageDropped',
  'containerRemoved',
  'unhealthy',
  'killAtCall',
  'exitWhileAway',
  'intruder',
  'managerPause',
  'mainStall',
  'gracefulStop',
  'logLost',
  'partition',
  'partitionOneWay',
  'peerCut',
  'peerNoise',
  'demote',
  'promote',
] as const;

/** All kinds of fault that the simulator can inject. */
export const faultKinds = [
  ...otherFaults,
  ...membershipFaults,
  ...threadFaults,
  ...slowFaults,
  ...lastingFaults,
] as const;

export type FaultKind = (typeof faultKinds)[number];

/**
 * The parameters of one simulation, drawn from its seed. Times are virtual milliseconds;
 * probabilities are in [0, 1).
 */
export interface SimOptions {
  readonly seed: number;
  /** The initial number of manager nodes, which is odd. */
  readonly managers: number;
  /** The initial number of worker nodes. */
  readonly workers: number;
  readonly clients: number;
  /** The number of extra API clients that all write the same services concurrently. */
  readonly sharedClients: number;
  /** The number of clients that use secrets, configs and networks; at most two. */
  readonly stackClients: number;
  /** If 1, the simulation has a client that runs jobs and cron jobs. */
  readonly jobClients: number;
  /** If 1, nodes have volumes and serve calls and streams, and a client keeps data in volumes. */
  readonly volumeClients: number;
  /** The number of commands of the Compose user. Its faults are steps of its walk. */
  readonly composeSteps: number;
  /** If 1, tags move during the walk, and the user or a schedule updates the images. */
  readonly imageUpdates: number;
  /** If 1, a second user runs commands while those of the walk are in progress. */
  readonly overlaps: number;
  /** The duration of the phase with faults and client traffic, in virtual milliseconds. */
  readonly chaosMs: number;
  readonly faults: readonly FaultKind[];
  readonly faultEveryMs: number;
  /** The mean duration of a temporary fault, in virtual milliseconds. */
  readonly faultMs: number;
  readonly linkMs: number;
  /** The probability that an RPC message breaks its connection. */
  readonly linkBreaks: number;
  /** The mean delay of a Raft message between two managers, in virtual milliseconds. */
  readonly peerMs: number;
  /** The probabilities that a Raft message is lost, duplicated, or overtaken by later messages. */
  readonly peerLost: number;
  readonly peerTwice: number;
  readonly peerOvertaken: number;
  readonly refusedCalls: number;
  readonly lostAnswers: number;
  readonly engineCallMs: number;
  readonly engineEventMs: number;
  readonly diskMs: number;
  readonly replicasMax: number;
  readonly heartbeatMs: number;
  /** The largest initial difference between two nodes' wall clocks, in milliseconds. */
  readonly skewMs: number;
  readonly historyLimit: number;
  readonly snapshotEntries: number;
  /** The number of Raft entries that stay in the log after a snapshot. */
  readonly trailingEntries: number;
  readonly segmentBytes: number;
  /** The work budget of one decider call in the control loop, in store rows. */
  readonly budgetRows: number;
  readonly thinkMs: number;
  /** If 1, a majority of the managers is lost at the end and a survivor recovers the cluster. */
  readonly disasters: number;
  /** If 1, the cluster uses autolock, and its unlock key is rotated at random times. */
  readonly autolock: number;
  /**
   * If 1 and the `drain` fault is enabled, extra drains are injected and the leader is killed while
   * tasks move.
   */
  readonly maintenance: number;
  /**
   * The latency between a manager's main and consensus threads, in virtual milliseconds. It models
   * waiting for a CPU.
   */
  readonly handOverMs: number;
  /** If 1, nodes probe each other's liveness through the overlay tunnel. */
  readonly probes: number;
}

/**
 * Draws a simulation's parameters from `seed`. Each kind of fault is enabled or disabled for the
 * whole run, so that runs differ in their mix of faults and not only in order.
 */
export function drawOptions(seed: number): SimOptions {
  const options = drawCluster(seed);
  return seed < firstComposeSeed ? options : withComposeUser(options);
}

/** A walk takes many virtual minutes, so its cluster is small. The user drains its nodes. */
function withComposeUser(options: SimOptions): SimOptions {
  const random = seededRandom(options.seed).fork('compose');
  const others = { clients: 0, sharedClients: 0, stackClients: 0, jobClients: 0, volumeClients: 0 };
  const managers = oneOf(random, [1, 1, 3]);
  const slow = slowFaults.filter(() => options.faults.length > 0 && random.below(2) === 0);
  const repairs = random.fork('lasting');
  const lasting = lastingFaults.filter(() => options.faults.length > 0 && repairs.below(3) === 0);
  return {
    ...options,
    ...others,
    managers,
    workers: managers === 1 ? 1 + random.below(2) : 0,
    composeSteps: oneOf(random, [6, 8, 12, 16]),
    faults: [...options.faults.filter((kind) => kind !== 'drain'), ...slow, ...lasting],
    probes: oneOf(random, [0, 1, 1]),
    // Tests rely on the walks of the first million seeds.
    imageUpdates: Number(options.seed > firstComposeSeed + 1e6 && options.seed % 3 === 0),
    overlaps: Number(options.seed > firstComposeSeed + 1e7 && options.seed % 2 === 0),
    chaosMs: 0,
    maintenance: 0,
    disasters: 0,
  };
}

function drawCluster(seed: number): SimOptions {
  const random = seededRandom(seed).fork('options');
  const isCalm = random.below(10) === 0;
  const membership = random.fork('membership');
  const threads = random.fork('threads');
  return {
    seed,
    workers: oneOf(random, [0, 0, 1, 2, 3, 5]),
    clients: 1 + random.below(3),
    chaosMs: oneOf(random, [10_000, 20_000, 40_000, 80_000]),
    faults: isCalm
      ? []
      : [
          ...otherFaults.filter(() => random.below(3) === 0),
          ...membershipFaults.filter(() => membership.below(4) === 0),
          ...threadFaults.filter(() => threads.below(3) === 0),
        ],
    faultEveryMs: 1000 + random.below(10_000),
    faultMs: 500 + random.below(15_000),
    linkMs: oneOf(random, [0.2, 1, 5, 30, 100]),
    linkBreaks: isCalm ? 0 : oneOf(random, [0, 0, 0.002, 0.02]),
    refusedCalls: isCalm ? 0 : oneOf(random, [0, 0, 0.01, 0.1]),
    lostAnswers: isCalm ? 0 : oneOf(random, [0, 0, 0.01, 0.1]),
    engineCallMs: oneOf(random, [1, 10, 100, 1000]),
    engineEventMs: oneOf(random, [0, 10, 500]),
    diskMs: oneOf(random, [0, 0.5, 5, 50]),
    replicasMax: oneOf(random, [2, 4, 8]),
    heartbeatMs: oneOf(random, [1000, 5000]),
    historyLimit: oneOf(random, [0, 1, 5]),
    snapshotEntries: oneOf(random, [30, 200, 10_000]),
    segmentBytes: oneOf(random, [131_072, 16_777_216]),
    budgetRows: oneOf(random, [1, 8, 64, 4096]),
    thinkMs: oneOf(random, [1000, 3000, 8000]),
    managers: oneOf(random, [1, 3, 3, 3, 3, 3, 3, 5, 5, 7]),
    trailingEntries: oneOf(random, [5, 50, 5000]),
    peerMs: oneOf(random, [0.2, 1, 5, 20]),
    peerLost: isCalm ? 0 : oneOf(random, [0, 0, 0.01, 0.1]),
    peerTwice: isCalm ? 0 : oneOf(random, [0, 0, 0.05]),
    peerOvertaken: isCalm ? 0 : oneOf(random, [0, 0, 0.02, 0.2]),
    skewMs: oneOf(random, [0, 0, 4000]),
    sharedClients: oneOf(random, [0, 0, 2, 3, 5]),
    disasters: oneOf(random, [0, 0, 0, 1]),
    handOverMs: oneOf(random, [0.03, 0.03, 0.3, 5]),
    stackClients: oneOf(seededRandom(seed).fork('stacks'), [0, 1, 2, 2]),
    // Seeds up to 1000 run no jobs, because tests rely on the rare events that those seeds reach
    // without them.
    jobClients: seed > 1000 ? seededRandom(seed).fork('jobs').below(2) : 0,
    volumeClients: seed > 1000 ? oneOf(seededRandom(seed).fork('volumes'), [0, 0, 1]) : 0,
    composeSteps: 0,
    imageUpdates: 0,
    overlaps: 0,
    maintenance: seed > 1000 ? oneOf(seededRandom(seed).fork('maintenance'), [0, 0, 1]) : 0,
    autolock: oneOf(seededRandom(seed).fork('autolock'), [0, 0, 0, 1]),
    probes: oneOf(seededRandom(seed).fork('probes'), [0, 0, 1]),
  };
}

/** The simulation parameters of `seed` with all faults disabled, as a baseline. */
export function calmOptions(seed: number): SimOptions {
  const noise = { linkBreaks: 0, peerLost: 0, peerTwice: 0, peerOvertaken: 0 };
  const engine = { refusedCalls: 0, lostAnswers: 0 };
  const clients = { stackClients: 0, jobClients: 0, volumeClients: 0 };
  return { ...drawOptions(seed), ...noise, ...engine, ...clients, faults: [] };
}

export function oneOf<Item>(random: Random, items: readonly Item[]): Item {
  const item = items[random.below(items.length)];
  if (item === undefined) throw new Error('nothing to draw from');
  return item;
}
