// Shows that an iteration over all spec revisions sees them as of its start, while revisions are
// added and deleted.
import { expect, test } from 'vitest';

import { asId } from '../../../../common/pure/ids.ts';
import type { SpecRevisionRow } from '../../../../manager/store/rows.ts';
import { SpecRevisions } from '../../../../manager/store/spec-revisions.ts';
import { newServiceSpec } from '../../../../proto/gen/specs.ts';
import { maxSpecRevisions } from '../../../../manager/store/spec-revisions.ts';

test('a cut shows the revisions of its moment', () => {
  const serviceId = asId<'service'>('web');
  const revisions = new SpecRevisions(() => ({}));
  const add = (version: number): SpecRevisionRow => {
    const row = { serviceId, version, spec: newServiceSpec(), writtenAtMs: version };
    revisions.add(row);
    revisions.prune(serviceId);
    return row;
  };
  const used = add(1);
  revisions.retain(used);
  const versions = Array.from({ length: maxSpecRevisions }, (_, at) => at + 2);
  const before = [used, ...versions.map(add)];
  expect(revisions.list(serviceId)).toEqual(before);
  const cut = revisions.snapshot();
  for (const version of versions) add(version + maxSpecRevisions);
  revisions.release(used);
  expect([...cut.rows()]).toEqual(before);
  expect(revisions.list(serviceId).map(({ version }) => version)).toEqual(
    versions.map((version) => version + maxSpecRevisions),
  );
});
