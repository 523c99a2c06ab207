// Keeps the window of one release: only what the last release lacks has a gate, and all of that has one.
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import {
  featureLevel,
  floorLevel,
  floorRelease,
} from '../../common/pure/cluster/feature-levels.ts';
import { minLevelOf } from '../../manager/store/min-level.ts';
import { readContractSources } from '../../proto/generate/contract-files.ts';
import { parseContract } from '../../proto/generate/parse.ts';
import { codecOf, filledMessage, messageSchema } from '../lib/contract.ts';
import { putValue } from '../lib/manager/store-fixture.ts';
import { hasRelease, releases, unpackSources } from '../lib/releases.ts';

const [last] = releases;

test('the floor is the last release', () => {
  expect({ version: floorRelease, level: floorLevel }).toEqual({
    version: last.version,
    level: last.level,
  });
  const preinst = new URL('../../deploy/package/debian/preinst', import.meta.url);
  expect(readFileSync(preinst, 'utf8')).toContain(`floor=${floorRelease}\n`);
});

test('no feature at or below the floor has a name: delete it with its gates', () => {
  expect(Object.entries(featureLevel).filter(([, level]) => level <= floorLevel)).toEqual([]);
});

function fieldsOf({ members }) {
  return members.flatMap((member) => (member.kind === 'field' ? member.field : member.fields));
}

/** For each field below the message `name` that `released` lacks: its path, and a message with only that field. */
function* newFields(name, released, above = []) {
  const { create } = codecOf(name);
  for (const member of messageSchema(name).members) {
    if (member.kind !== 'field') continue;
    const { name: field, type, shape } = member.field;
    if (!released.has(`${name}.${field}`)) {
      yield [field, create({ [field]: filledMessage(name)[field] })];
    } else if (type.kind === 'message' && shape !== 'map' && !above.includes(type.name)) {
      for (const [path, value] of newFields(type.name, released, [...above, name]))
        yield [`${field}.${path}`, create({ [field]: shape === 'repeated' ? [value] : value })];
    }
  }
}

// The last release would compute another checksum for such a field. Give its facet a `levelOf` in manager/store/tables.
test('a stored field that the last release lacks needs the newest level', ({ skip }) => {
  skip(!hasRelease(last), `the git history lacks commit ${last.commit}`);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-release-'));
  unpackSources(last, folder.path);
  const released = new Set(
    parseContract(readContractSources(join(folder.path, 'proto')))
      .flatMap(({ messages }) => messages)
      .flatMap((message) => fieldsOf(message).map(({ name }) => `${message.name}.${name}`)),
  );
  const levels = fieldsOf(messageSchema('Put'))
    .filter(({ type }) => type.kind === 'message')
    .flatMap(({ name: kind, type }) =>
      [...newFields(type.name, released)].map(([path, value]) => ({
        path: `${kind}.${path}`,
        level: minLevelOf({ reads: [], ops: [putValue('id', { kind, value })] }),
      })),
    );
  const unguarded = levels.filter(({ level }) => level <= floorLevel).map(({ path }) => path);
  // A node's description is hashed in a form that never changes, the one writer of `tokens` checks
  // the level, and a copy's closure is never stored.
  const exempt = /^nodeStatus\.description\.|\.state\.tokens$|\.isClosedCopy$/;
  expect(unguarded.filter((path) => !exempt.test(path))).toEqual([]);
});
