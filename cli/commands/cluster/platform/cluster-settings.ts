import { decodeText } from '../../../../common/pure/text.ts';
import { ApiClient } from '../../../platform/api-client.ts';
import type { ClusterRecord, ClusterSettings } from '../ports.ts';
import { CliError } from '../../context.ts';
import {
  contextsDirectory,
  defaultContext,
  defaultHost,
  readContexts,
  writeContexts,
  writePrivateFiles,
} from '../../../platform/contexts.ts';
import { at, textAt } from '../../../render/json-fields.ts';
import { sortedPairs } from '../../../render/text.ts';

const fs = process.getBuiltinModule('node:fs');
const recordsFile = 'clusters.json';

/** The user's contexts, and the records in `clusters.json` beside them. Dispose it, or the process does not exit. */
export function openSettings(): ClusterSettings & Disposable {
  const clients = new DisposableStack();
  return {
    records: readRecords,
    saveRecord: async (clusterId, record) => {
      const entries = [...readRecords().set(clusterId, record)].map(
        ([id, { context, destinations }]) =>
          [id, { context, destinations: Object.fromEntries(destinations) }] as const,
      );
      const text = JSON.stringify(Object.fromEntries(entries), undefined, 2);
      await writePrivateFiles(contextsDirectory(), { [recordsFile]: `${text}\n` });
    },
    context: (name) => {
      const host = name === defaultContext ? defaultHost : readContexts().endpoints.get(name)?.host;
      if (host === undefined) return undefined;
      return { host, api: clients.use(new ApiClient({ context: name })) };
    },
    addContext: async (name, host, replaces = false) => {
      const before = readContexts();
      if (!replaces && before.endpoints.has(name))
        throw new CliError(`context "${name}" already exists`);
      const current = before.current === defaultContext ? name : before.current;
      const endpoint = { host, ca: '', token: '', cert: '', key: '' };
      await writeContexts({ current, endpoints: new Map(before.endpoints).set(name, endpoint) });
      return current === name;
    },
    [Symbol.dispose]: () => clients.dispose(),
  };
}

function readRecords(): Map<string, ClusterRecord> {
  const path = `${contextsDirectory()}/${recordsFile}`;
  try {
    const text = fs.existsSync(path) ? decodeText(fs.readFileSync(path)).trim() : '';
    const content: unknown = JSON.parse(text || '{}');
    const read = (id: string): ClusterRecord => ({
      context: textAt(content, id, 'context'),
      destinations: new Map(sortedPairs(at(content, id, 'destinations'))),
    });
    return new Map(Object.keys(content ?? {}).map((id) => [id, read(id)]));
  } catch (error) {
    const reason = error instanceof SyntaxError ? 'it is not valid JSON' : textAt(error, 'message');
    throw new CliError(`cannot read ${path}: ${reason}`, undefined, error);
  }
}
