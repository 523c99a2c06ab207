// What a node writes for templated secrets and configs.
import { expect, test } from 'vitest';
import {
  newAssignment,
  newAssignmentsMessage,
  newFileData,
} from '../../../../proto/gen/dispatcher.ts';
import { newContainerSpec, newFileReference, newTaskSpec } from '../../../../proto/gen/specs.ts';
import { TaskSecrets } from '../../../../worker/agent/task-secrets.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';

/**
 * Writes a task's files. @returns the files, of which the last is the config rendered from
 * `template`
 */
async function provide(template, files = new MemoryFiles()) {
  const secrets = new TaskSecrets(files, new KeptLog(), {
    node: { nodeId: 'n1', hostname: 'host' },
  });
  const file = (id, text, templating = '') =>
    newFileData({ id, data: Buffer.from(text, 'latin1'), templating });
  const sent = [
    file('key', '\u00ff\0{{'),
    file('slot', '{{.Task.Slot}}', 'golang'),
    file('other', 'of another task'),
    file('plain', '{{.X}}'),
    file('page', template, 'golang'),
  ];
  secrets.receive(newAssignmentsMessage({ files: sent }), new Set());
  const reference = (id) => newFileReference({ id, name: id, target: `${id}.txt` });
  const container = newContainerSpec({
    env: ['ID={{.Service.Name}}-{{.Task.Slot}}', 'BARE'],
    secrets: ['key', 'slot'].map(reference),
    configs: ['plain', 'page'].map(reference),
  });
  const spec = newTaskSpec({ container });
  await secrets.provide(
    newAssignment({ taskId: 't', serviceName: 'web', slot: 2, spec }),
    new AbortController().signal,
  );
  return files.ofTask.get('t').map(({ data }) => Buffer.from(data).toString('latin1'));
}

test('templated files are expanded, and plain ones are not', async () => {
  expect(await provide('{{.Node.Hostname}}')).toEqual(['\u00ff\0{{', '2', '{{.X}}', 'host']);
});

test.each([
  ['\u00fe{{secret "key.txt"}}\r\n', '\u00fe\u00ff\0{{\r\n'],
  ['{{config "plain.txt"}} {{secret "slot.txt"}}', '{{.X}} {{.Task.Slot}}'],
  ['{{env "ID"}}|{{env "BARE"}}|{{env "PATH"}}', 'web-2||'],
])('%j gives %j', async (template, expected) => {
  expect((await provide(template)).at(-1)).toBe(expected);
});

test.each([
  ['{{secret "other.txt"}}', 'secret target other.txt not found'],
  ['{{secret "key"}}', 'secret target key not found'],
  ['{{config "key.txt"}}', 'config target key.txt not found'],
  ['{{secret "key.txt" | config}}', 'error calling config: config target \\* not found'],
  ['{{secret "key.txt" | printf "app-%s.conf" | config}}', 'config target app-\\*.conf not found'],
])('%j fails the task, and no file is written', async (template, reason) => {
  const files = new MemoryFiles();
  await expect(provide(template, files)).rejects.toMatchObject({
    code: 'invalidArgument',
    message: expect.stringMatching(`^failed to expand templated config page: .*${reason}$`),
  });
  expect(await files.list()).toEqual([]);
});
