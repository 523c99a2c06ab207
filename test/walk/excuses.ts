// Everything that exempts the product from an invariant of the Compose user. A search prints how often each row was used.
import type { WalkCluster } from './cluster.ts';
import { codeOf, nodesIn, type FailureCode } from './failure-codes.ts';
import { disabling, has, hindersManagers, isOn, type Effect, type StruckFault } from './faults.ts';

/** How long a fault still has effects after its end. */
export const aftermathMs = 60_000;
/** A node that is silent for this long is given up (docs/reference/failures.md). */
export const givenUpMs = 20_000;
/** A disk or an engine that does not answer for this long is stalled. */
const stalledMs = 8000;
/** docs/reference/restore.md promises this refusal. */
const otherVersion =
  /the data is that of PostgreSQL (\d+), but \S+ runs PostgreSQL (?!\1\.)\d+\. Nothing was changed/;

/** What a check has seen. Each check adds the fields that its rows read. */
interface Facts {
  /** The faults that were active while it happened, or just before. */
  readonly faults: readonly StruckFault[];
  /** The nodes that it concerns. */
  readonly nodes?: readonly string[];
  /** The product's own account of a failure. */
  readonly text?: string;
  readonly [name: string]: ReturnType<JSON['parse']>;
}

type Excuse = (facts: Facts) => boolean;

/** A failure with this code names a node, or else concerns one, that had faults with one of these effects for `minMs` in all. */
function blames(code: FailureCode, effects: readonly Effect[], minMs = 0): Excuse {
  return ({ text = '', nodes = [], faults, nowMs }) =>
    codeOf(text) === code &&
    (nodesIn(text).length > 0 ? nodesIn(text) : nodes).some((node) => {
      const own = faults.filter((one) => has(one, ...effects) && isOn(one, [node]));
      const lengths = own.map((one) => Math.min(one.endedMs, nowMs) - one.beganMs);
      return own.length > 0 && lengths.reduce((sum, ms) => sum + ms) >= minMs;
    });
}

/** One of the nodes had a fault with one of these effects. */
function hit(...effects: readonly Effect[]): Excuse {
  return ({ faults, nodes = [] }) => faults.some((one) => has(one, ...effects) && isOn(one, nodes));
}

const crashed: Excuse = ({ faults, services }) =>
  faults.some((one) => one.services?.some((name) => services.includes(name)));

/** For releases and for operations on data. */
const ofMachines: Record<string, Excuse> = {
  'a node was given up': blames('node lost', disabling, givenUpMs),
  'a manager was cut off for long enough to give up the others': ({ text, faults, nowMs }) =>
    /\bis down\b/.test(text) &&
    faults.some(
      (one) =>
        has(one, 'cut') &&
        hindersManagers(one) &&
        Math.min(one.endedMs, nowMs) - one.beganMs >= givenUpMs,
    ),
  'a node was removed': blames('node lost', ['removal']),
  'a node is named as impaired, and was': blames('node impaired', ['slow', 'engine', 'disk']),
  'an engine was stalled': blames('engine', ['engine', 'containers', 'freeze', 'disk'], stalledMs),
  // Another part of the text may name a node with another fault.
  'a disk was full': (facts) => {
    const text = facts.text?.replace(/^.*; (?=a new task could not start)/, '');
    return blames('disk full', ['full'])({ ...facts, text });
  },
  'the registry did not serve the image': blames('pull', ['registry']),
  'a fault ended a container of the service that failed': (facts) =>
    ['task', 'killed'].includes(codeOf(facts.text)) && crashed(facts),
};

const excuses = {
  C1: {
    'the user has agreed to the loss': ({ hasConsent }) => hasConsent,
    'the user has agreed to leave that data, whose node could not stop its server': (facts) =>
      facts.isLeft && hit(...disabling)(facts),
    'a risk has said that the rows lie in a container': ({ isAtRisk }) => isAtRisk,
    'the verdict of an automatic rollback names the volume': ({ text, volume }) =>
      text?.includes(volume),
  },
  C3: {
    // A release only warns unless the site worked when it began. A backup may have stopped its database just then.
    'it has warned of errors, and the site did not work before': ({ hasWarned, hadWorked }) =>
      hasWarned && !hadWorked,
    'it has warned of errors, and a fault could hide that the site worked': (facts) =>
      facts.hasWarned && (hit(...disabling, 'slow')(facts) || facts.faults.some(hindersManagers)),
    'a fault has hit the good version or its database since': (facts) =>
      facts.isGood && (hit(...disabling)(facts) || crashed(facts)),
  },
  C4: {
    'the version is bad': ({ isGood }) => !isGood,
    'the user has given up the data with the schema': ({ lacksSchema }) => lacksSchema,
    'the verdict advises stop-first for a singleton': ({ isAdvised }) => isAdvised,
    'a singleton has returned with its engine before its stand-in stopped, and the verdict says so':
      ({ text, faults }) =>
        /worker failed: .* code 9 while a second task/.test(text) &&
        faults.some((one) => has(one, 'containers')),
    'another user has ended it, and the verdict says so': ({ isOverruled, text }) =>
      isOverruled && codeOf(text) === 'cancelled',
    'a fault has stopped the database under its migration': ({ isCutByFault, text }) =>
      isCutByFault && /migrate failed: .*exited with code 1\b/.test(text),
    'its checkpoint failed, which C15 judges': ({ text }) => text.includes('checkpoint failed'),
    ...ofMachines,
  },
  C5: {
    'the user wants it stopped': ({ isWanted }) => !isWanted,
    'the user has drained the last node that is not given up': ({ isLastNode }) => isLastNode,
    'calls broke all the time, and the move of its drain gave up': ({ text, isNoisy }) =>
      isNoisy && /given up after 40 s with tasks stopped/.test(text),
    'it was unhealthy': ({ isUnhealthy }) => isUnhealthy,
    'a fault that no manager could know yet hit its successor': (facts) =>
      hit(...disabling, 'registry', 'slow')(facts) || facts.faults.some(hindersManagers),
  },
  C6: {
    'no manager answers, and a fault has hit one': ({ hasAnswer, faults }) =>
      !hasAnswer && faults.some((one) => hindersManagers(one) || has(one, 'slow')),
  },
  C7: {
    'the impaired node is still slow': ({ kind, faults, nodes }) =>
      kind === 'node-impaired' &&
      hit('slow')({ nodes, faults: faults.filter(({ endedMs }) => endedMs === Infinity) }),
    'a clock has jumped in the last hour': ({ kind, faults }) =>
      kind === 'clock-wrong' && faults.some((one) => has(one, 'clock')),
    'a restore of another PostgreSQL version was refused, and the remedy says when that ends': ({
      kind,
      text,
    }) =>
      kind === 'volume-operation-failed' &&
      otherVersion.test(text) &&
      text.includes('this problem ends an hour after'),
    // docs/reference/problems.md promises this problem for that long.
    'three faults have crashed the service, the last within ten minutes': (facts) => {
      const hits = facts.faults.filter(({ services }) => services?.includes(facts.nodes[0]));
      const isRecent = hits.some(({ beganMs }) => facts.nowMs - beganMs <= 600_000);
      return facts.kind === 'service-crashing' && hits.length >= 3 && isRecent;
    },
  },
  // The causes that have a bound are in test/sim/compose/downtime.ts.
  C14: {
    'the user has stopped the site, or never started it': ({ isWanted }) => !isWanted,
    'calls broke all the time, and the move of a drained database gave up': (facts) =>
      facts.isNoisy && facts.hasFailedMove && facts.page === 'no database',
    'the user has kept a bad version despite a warning': ({ isKept }) => isKept,
    'the user has given up the data with the schema': ({ page }) => page === 'no schema',
  },
  C17: {
    'a fault has hit the node of the job or of its database': hit(...disabling, 'freeze'),
    'a fault has hit the container of the job or of its database': crashed,
    'a fault or broken connections made one of their nodes count as down': (facts) =>
      facts.wasDown && (facts.isNoisy || facts.faults.length > 0),
  },
  C15: {
    ...ofMachines,
    'a fault outlasted the stated limit': blames('timeout', [...disabling, 'slow'], stalledMs),
    'calls broke all the time, and it used up its attempts or its budget': ({ text, isNoisy }) =>
      isNoisy &&
      /given up after (?:\d\d+ attempts|40 s with tasks stopped)|An attempt had failed: .*connection/.test(
        text,
      ),
    'it has returned a singleton to start-first, and says so': ({ text }) =>
      /^worker failed: .* code 9 .*order: stop-first/.test(text),
    'it has changed nothing, and asks a question first': ({ text }) =>
      /^nothing was changed.*repeat the command with --accept/.test(text),
    'it has waited for a move, changed nothing, and names the way back': ({ text }) =>
      /^nothing was changed, because volume \S+ has moved .*"shoal volume move /.test(text),
    'it has refused the files of another PostgreSQL version': ({ kind, text }) =>
      kind === 'restore' && otherVersion.test(text),
    'it was waiting when the user removed its stack with the volumes': ({ text }) =>
      text === 'its stack was removed',
    'a later command has cancelled it': ({ text, hasOverlap }) =>
      hasOverlap && codeOf(text) === 'cancelled',
    'it has returned to a version that does not work': ({ text, isGood }) =>
      !isGood && ['task', 'route'].includes(codeOf(text)),
  },
} satisfies Record<string, Record<string, Excuse>>;

/** True if a row of the table excuses what a check has seen. */
export function isExcused(
  cluster: WalkCluster,
  invariant: keyof typeof excuses,
  facts: Partial<Facts>,
): boolean {
  const all = { faults: [], services: [], nowMs: cluster.nowMs(), ...facts };
  const [name] = Object.entries(excuses[invariant]).find(([, holds]) => holds(all)) ?? [];
  if (name !== undefined) cluster.count(`excuse ${invariant}: ${name}`);
  return name !== undefined;
}
