// The records of `cluster up`, in `clusters.json` beside the contexts.
import { decodeText } from '../../common/pure/text/text.ts';
import type { ClusterRecord } from '../commands/cluster/ports.ts';
import { CliError } from '../commands/context.ts';
import { at, textAt } from '../render/json-fields.ts';
import { sortedPairs } from '../render/text.ts';
import { contextsDirectory, withSettingsLock, writePrivateFiles } from './contexts.ts';

const fs = process.getBuiltinModule('node:fs');
const recordsFile = 'clusters.json';

export function readRecords(): Map<string, ClusterRecord> {
  const path = `${contextsDirectory()}/${recordsFile}`;
  try {
    const text = fs.existsSync(path) ? decodeText(fs.readFileSync(path)).trim() : '';
    const content: unknown = JSON.parse(text || '{}');
    const read = (id: string): ClusterRecord => ({
      context: textAt(content, id, 'context'),
      destinations: new Map(sortedPairs(at(content, id, 'destinations'))),
      isUnfinished: at(content, id, 'isUnfinished') === true,
    });
    return new Map(Object.keys(content ?? {}).map((id) => [id, read(id)]));
  } catch (error) {
    const reason = error instanceof SyntaxError ? 'it is not valid JSON' : textAt(error, 'message');
    throw new CliError(`cannot read ${path}: ${reason}`, undefined, error);
  }
}

export function writeRecord(clusterId: string, record: ClusterRecord): Promise<void> {
  return withSettingsLock(async () => {
    const entries = [...readRecords().set(clusterId, record)].map(
      ([id, { context, destinations, isUnfinished }]) =>
        [
          id,
          {
            context,
            destinations: Object.fromEntries(destinations),
            isUnfinished: isUnfinished || undefined,
          },
        ] as const,
    );
    const text = JSON.stringify(Object.fromEntries(entries), undefined, 2);
    await writePrivateFiles(contextsDirectory(), { [recordsFile]: `${text}\n` });
  });
}
