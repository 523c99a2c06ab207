/** Takes the example of every key of `x-shoal` through the loader, the translation and the manager's checks of a release. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';

import { composeHost } from '../../../../cli/commands/compose/platform/compose-host.ts';
import { loadProject } from '../../../../cli/commands/compose/project.ts';
import { keySections } from '../../../../cli/commands/help/render/keys.ts';
import { projectDisk } from '../../../../cli/commands/stacks/platform/project-disk.ts';
import { prepareProject } from '../../../../cli/commands/stacks/project.ts';
import { projectKeys, serviceKeys } from '../../../../cli/compose/translate/extension.ts';
import { buildProgram } from '../../../../cli/program.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { labelOfKey } from '../../../../common/pure/labels/label-keys.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { newFileTree, newFileTreeSpec } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { readText } from '../../../tidy/repository.ts';

const directory = mkdtempSync(join(tmpdir(), 'shoal-keys-'));
afterAll(() => rmSync(directory, { recursive: true }));
for (const folder of ['conf', 'data']) mkdirSync(join(directory, folder));
const files = {
  'error.html': '<h1>Back soon</h1>',
  htpasswd: `ann:$2y$05$${'a'.repeat(53)}\n`,
  'conf/app.ini': 'debug = false',
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);

/** What an example takes for granted in its service. */
const surroundings = {
  mounts: { volumes: ['./data:/data'] },
  'volumes.paths': { volumes: ['/srv/pg:/data'] },
  backup: { volumes: ['db:/var/lib/postgresql/data'] },
  lb: { ports: ['8000:8000'] },
};

function prepare(key: string, example: string) {
  const { services, ...top } = parse(example);
  const around = surroundings[key] ?? surroundings[key.split('.')[0]];
  const project = {
    name: 'shop',
    ...top,
    services: {
      web: { image: 'shop:1', ...around, ...services?.web },
      login: { image: 'login:1' },
    },
    volumes: { db: {} },
    networks: { backend: { ipam: { config: [{ subnet: '10.0.5.0/24' }] } } },
    secrets: { staff: { file: './htpasswd' } },
  };
  writeFileSync(join(directory, 'compose.yaml'), stringify(project));
  const host = { ...composeHost(), directory, variable: () => undefined };
  const loaded = loadProject({ err: (warnings) => expect(warnings).toBe('') }, {}, host);
  return prepareProject(loaded, projectDisk, {});
}

/** Releases the project on a cluster in this process, and returns the stored spec of `web`. */
async function deploy(request) {
  const rig = new ReleasesRig();
  // A login service refuses the probe.
  rig.startProbe = () => ({ outcome: 401 });
  const body = JSON.stringify(request);
  // The client uploads the project's files before the release.
  for (const [, id] of body.matchAll(/"r[ow]:(\w{64}):/g)) {
    const value = newFileTree({ id, spec: newFileTreeSpec({ wantedAtMs: rig.fixture.wallMs }) });
    rig.fixture.change({ ops: [createOp({ kind: 'fileTree', value })] });
  }
  const project = readProject(new JsonFields(JSON.parse(body)), ({ message }) => message);
  await rig.api.stacks.deploy(rig.caller, 'shop', project, {});
  rig.run(30_000);
  return rig.named('web').current.spec;
}

const described = keySections.flatMap(({ place, keys }) => keys.map((one) => ({ ...one, place })));

test('every key that the loader knows is described once', () => {
  // `route` and `volumes` are short for a key below them, and `route.name` exists only in a list.
  const known = new Set([...labelOfKey.keys(), ...projectKeys, ...serviceKeys]);
  expect([...described.map(({ key }) => key), 'route', 'volumes'].toSorted()).toEqual(
    [...known, 'route.name'].toSorted(),
  );
  expect(described.filter(({ type }) => type === '')).toEqual([]);
});

test.each(described.filter(({ place }) => place !== 'command'))(
  'the example of $key is deployed, and sets its label',
  async ({ key, example, label, place }) => {
    const { notes, request } = prepare(key, example);
    // An ordinary Compose key may get a note on how it differs under Shoal.
    expect(notes.filter((note) => place !== 'compose' || note.includes('ignored'))).toEqual([]);
    if (place !== 'compose') expect(example).toContain(`${key.split('.').at(-1)}:`);
    const { labels, task } = await deploy(request);
    const names = [...labels.keys(), ...task.container.labels.keys()];
    expect(names).toEqual(expect.arrayContaining(label ? [label.name] : []));
  },
);

test("the examples in the page's introduction are deployed", async () => {
  const [introduction] = readText('docs/reference/x-shoal.md').split('\n### ');
  const examples = [...introduction.matchAll(/```yaml\n(.*?)```/gs)];
  expect(examples).toHaveLength(2);
  for (const [, example] of examples) {
    const { notes, request } = prepare('', example);
    expect(notes).toEqual([]);
    expect((await deploy(request)).labels.has('shoal.http.host')).toBe(true);
  }
});

test('the manager refuses a wrong value, so a wrong example fails', async () => {
  const example = 'services: { web: { x-shoal: { route: { host: a.test, rate_limit: fast } } } }';
  await expect(deploy(prepare('route', example).request)).rejects.toThrow('rate-limit');
});

test.each(described.filter(({ place }) => place === 'command'))(
  'the example of $key names a command with its options',
  ({ example }) => {
    const ignore = (): void => undefined;
    let command = buildProgram({ out: ignore, err: ignore, run: async () => {} }).describe();
    const unknown = example.split(' ').filter((word) => {
      if (word.startsWith('--')) return !command.options.some(({ long }) => long === word);
      command = command.commands.find(({ name }) => name === word) ?? command;
      return false;
    });
    expect({ unknown, verbs: command.commands }).toEqual({ unknown: [], verbs: [] });
  },
);
