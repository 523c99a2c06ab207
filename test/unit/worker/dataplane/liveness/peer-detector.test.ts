/** Shows when the detector probes a peer and when it calls it silent, tick by tick. */
import { expect, test } from 'vitest';

import {
  PeerDetector,
  probeTickMs,
} from '../../../../../worker/dataplane/liveness/peer-detector.ts';

const only = new Set(['p']);

function detectorOf(memory = { answered: [], silent: [] }) {
  const detector = new PeerDetector('a', memory);
  detector.retarget({ targets: only, members: only, alarming: only });
  return detector;
}

/**
 * Runs the detector for `ticks` ticks. `outcome` decides each probe by its number, and a response
 * takes `delayTicks`. @returns the state changes and the number of probes
 */
function run(detector, ticks, outcome, delayTicks = 0) {
  const result = { changes: [], probes: 0 };
  const arrivals = new Map();
  for (let tick = 0; tick < ticks; tick += 1) {
    const { probe, changes } = detector.tick();
    result.changes.push(...changes.map(({ kind }) => kind));
    if (probe.length > 0) arrivals.set(tick + delayTicks, outcome(result.probes++));
    if (arrivals.get(tick)) detector.note('p', arrivals.get(tick));
  }
  return result;
}

const answers = () => 'answered';
const loses = () => undefined;

test('a peer that answers is probed every fourth tick', () => {
  expect(run(detectorOf(), 40, answers)).toEqual({ changes: ['firstAnswer'], probes: 10 });
});

test.each([1, 2, 3, 4])(
  'a peer that dies in tick %i is silent within 1.4 s, and returns',
  (ticks) => {
    const detector = detectorOf();
    run(detector, 4 + ticks, answers);
    expect(run(detector, Math.floor(1400 / probeTickMs), loses).changes).toEqual(['lost']);
    expect(run(detector, 40, loses)).toEqual({ changes: [], probes: 10 });
    expect(run(detector, 6, answers).changes).toEqual(['back']);
  },
);

test('three lost probes in a row take no peer out', () => {
  const everyFourth = (number) => (number % 4 === 0 ? 'answered' : undefined);
  expect(run(detectorOf(), 100, everyFourth).changes).toEqual(['firstAnswer']);
});

test('a peer with a round trip of several ticks returns and stays', () => {
  const detector = detectorOf({ answered: ['p'], silent: ['p'] });
  expect(run(detector, 100, answers, 2).changes).toEqual(['back']);
});

test('one stray response ends no silence', () => {
  const detector = detectorOf({ answered: ['p'], silent: ['p'] });
  const rarely = (number) => (number % 10 === 0 ? 'answered' : undefined);
  expect(run(detector, 100, rarely).changes).toEqual([]);
});

test('a peer that has never answered is not judged', () => {
  const detector = detectorOf();
  expect(run(detector, 40, loses)).toEqual({ changes: [], probes: 10 });
  expect(detector.stateOf('p')).toBe('neverAnswered');
});

test('a probe that this node could not send is no miss', () => {
  const detector = detectorOf({ answered: ['p'], silent: [] });
  expect(run(detector, 30, () => 'unsent').changes).toEqual([]);
});

test('a peer that is no longer a target is not silent, and one that has left is forgotten', () => {
  const detector = detectorOf({ answered: ['p'], silent: ['p'] });
  detector.retarget({ targets: new Set(), members: only, alarming: only });
  expect([detector.stateOf('p'), detector.answered]).toEqual(['unprobed', only]);
  detector.retarget({ targets: new Set(), members: new Set(), alarming: only });
  expect(detector.answered.size).toBe(0);
});

test('a node watches the next four targets for the managers', () => {
  const watched = (nodeId, numbers) => {
    const detector = new PeerDetector(nodeId, { answered: [], silent: [] });
    const targets = new Set(numbers.map((number) => `node${number}`));
    detector.retarget({ targets, members: targets, alarming: new Set() });
    return [...detector.watched];
  };
  expect(watched('node5', [1, 2, 4, 6, 7])).toEqual(['node6', 'node7', 'node1', 'node2']);
  expect(watched('node3', [1, 2, 4, 5, 6, 7])).toEqual(['node4', 'node5', 'node6', 'node7']);
  expect(watched('node1', [2])).toEqual(['node2']);
});
