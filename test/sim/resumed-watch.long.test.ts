// Tests the checker of resumed store watches: it reports a store that resumes at the wrong
// revision, and accepts the real one.
import { expect, test } from 'vitest';

import type { StoreEvent } from '../../manager/store/events.ts';
import { WatchHub } from '../../manager/store/watch.ts';
import { Table } from '../../proto/gen/objects.ts';
import { ResumedWatch } from './checks/resumed-watch.ts';

const lastRevision = 20;
const snapshotRevision = 30;

function eventAt(revision: number): StoreEvent {
  const rows = { before: undefined, after: {} };
  return { revision, table: Table.tasks, key: `${revision}`, kind: 'create', facets: [], ...rows };
}

test.each<[string, string[], (token: number) => number]>([
  ['at the token', [], (token) => token],
  ['a revision late', ['S2'], (token) => token + 1],
  ['a revision early', ['S2'], (token) => Math.max(0, token - 1)],
  ['behind a snapshot', ['S2'], (token) => (token < 15 ? token : snapshotRevision)],
])('in a store that resumes %s it finds %j', (_, wanted, placeOf) => {
  const found = new Set<string>();
  const hub = new WatchHub(0);
  const watch = new ResumedWatch(
    { watch: (token, wake) => hub.watch(placeOf(token ?? 0), wake) },
    0,
    (invariant) => {
      found.add(invariant);
    },
  );
  for (let revision = 1; revision <= lastRevision; revision += 1) {
    const events = [eventAt(revision)];
    hub.publish(revision, events);
    watch.took(events);
  }
  hub.reset(snapshotRevision);
  watch.replaced(snapshotRevision);
  expect([...found]).toEqual(wanted);
});
