import { fileReferences } from '../../common/pure/docker/file-references.ts';
import type { JournalRecord } from '../../proto/gen/node.ts';

/**
 * Strips the registry credentials from an assignment record before it is written to disk.
 *
 * An assignment that needs credentials, secrets or configs is marked `incomplete`, so that a task
 * adopted from the journal waits for them.
 */
export function withoutCredentials(record: JournalRecord): JournalRecord {
  if (record.record?.kind !== 'assign') return record;
  const assignment = record.record.value;
  const container = assignment.spec?.container;
  if (assignment.spec === undefined || container === undefined) return record;
  if (container.registryAuth === '' && fileReferences(container).length === 0) return record;
  const spec = { ...assignment.spec, container: { ...container, registryAuth: '' } };
  const value = { ...assignment, spec, incomplete: true };
  return { ...record, record: { kind: 'assign', value } };
}
