// Compares the protobuf contract and the /shoal routes with those of the last release, which it reads from the git history.
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { readContractSources } from '../../proto/generate/contract-files.ts';
import { parseContract } from '../../proto/generate/parse.ts';
import { hasRelease, releases, unpackSources } from '../lib/releases.ts';

function contractOf(root: string): ReadonlySet<string> {
  const files = parseContract(readContractSources(join(root, 'proto')));
  const lines = new Set<string>();
  for (const { name, members } of files.flatMap((file) => file.messages)) {
    for (const field of members.flatMap((one) => (one.kind === 'field' ? one.field : one.fields))) {
      const type = field.type.kind === 'scalar' ? field.type.scalar : field.type.name;
      lines.add(`${field.shape} ${type} ${name}.${field.name} = ${field.number}`);
    }
  }
  for (const { name, values } of files.flatMap((file) => file.enums))
    for (const { key, number } of values) lines.add(`${name}.${key} = ${number}`);
  for (const { name, methods } of files.flatMap((file) => file.services))
    for (const method of methods) lines.add(`${method.kind} ${name}.${method.name}`);
  const { paths } = JSON.parse(readFileSync(join(root, 'docs/reference/openapi.json'), 'utf8'));
  for (const path of Object.keys(paths))
    for (const method of Object.keys(paths[path])) lines.add(`${method} ${path}`);
  return lines;
}

/** The fields that the last release declares, but never sends or never reads. Their numbers are reserved. */
const unused = [
  'oneofMember ForgetSnapshotsJob BackupJob.forget = 5',
  'plain string ForgetSnapshotsJob.name = 1',
  'optional KeepPolicy ForgetSnapshotsJob.keep = 2',
  'plain string ForgetSnapshotsJob.series = 3',
  'plain string SessionRequest.nodeIncarnation = 3',
];

test.for(releases.slice(0, 1))(
  'every field, enum value, call and route of $version remains',
  (release, { skip }) => {
    skip(!hasRelease(release), `the git history lacks commit ${release.commit}`);
    using folder = mkdtempDisposableSync(join(tmpdir(), 'shoal-release-'));
    unpackSources(release, folder.path);
    const released = contractOf(folder.path);
    expect(released).toContain('get /shoal/problems');
    expect([...released.difference(contractOf(join(import.meta.dirname, '../..')))]).toEqual(
      unused,
    );
  },
);
