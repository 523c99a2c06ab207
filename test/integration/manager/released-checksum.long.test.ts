// An upgraded node reports its whole description at any cluster level, so managers of the last release store fields that they do not know.
// Shows that the code of that release computes the same checksum and state hash for them as this version.
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { createOp } from '../../../manager/store/ops.ts';
import { stateHash } from '../../../manager/store/snapshot.ts';
import { Store } from '../../../manager/store/store.ts';
import { newNode, newNodeStatus, type NodeDescription } from '../../../proto/gen/objects.ts';
import { filledMessage } from '../../lib/contract.ts';
import { hasRelease, releases, unpackRelease } from '../../lib/releases.ts';
import { putValue, StoreFixture } from '../../lib/manager/store-fixture.ts';

/** Runs in the release's directory: applies the log entries in its arguments. */
const replay = `
  import { stateHash } from './manager/store/snapshot.ts';
  import { Store } from './manager/store/store.ts';
  const store = new Store();
  for (const [at, hex] of process.argv.slice(1).entries())
    store.apply({ index: at + 1, term: 1, data: new Uint8Array(Buffer.from(hex, 'hex')) });
  console.log(JSON.stringify({ check: store.check, hash: stateHash(store) }));`;

test.for(releases.slice(0, 1))(
  '$version agrees on a node description with every field',
  (release, { skip }) => {
    skip(!hasRelease(release), `the git history lacks commit ${release.commit}`);
    using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-release-'));
    const node = unpackRelease(release, folder.path);
    const description = filledMessage('NodeDescription') as unknown as NodeDescription;
    const status = putValue('n1', { kind: 'nodeStatus', value: newNodeStatus({ description }) });
    const fixture = new StoreFixture();
    const log = [createOp({ kind: 'node', value: newNode({ id: 'n1' }) }), status].map((op) =>
      fixture.encode([{ ops: [op] }]),
    );
    const store = new Store();
    for (const [at, data] of log.entries()) store.apply({ index: at + 1, term: 1, data });
    expect(store.view.nodes()[0]?.status.description).toEqual(description);

    const entries = log.map((data) => Buffer.from(data).toString('hex'));
    const output = execFileSync(node, ['--input-type=module', '-e', replay, ...entries], {
      cwd: folder.path,
      encoding: 'utf8',
    });
    expect(JSON.parse(output)).toEqual({ check: store.check, hash: stateHash(store) });
  },
);
