/** What a project's mounts become over several deploys. */
import { execSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { composeHost } from '../../../cli/commands/compose/platform/compose-host.ts';
import { projectDisk } from '../../../cli/commands/stacks/platform/project-disk.ts';
import { prepareProject } from '../../../cli/commands/stacks/project.ts';
import { loadCompose } from '../../../cli/compose/load/load.ts';
import { decodeTree } from '../../../common/pure/stacks/file-tree.ts';

/** A service is its list of volumes, or its keys. Returns a function that runs a shell line and deploys. */
function project(given, classes = {}) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'shoal-mounts-'));
  onTestFinished(() => fs.rmSync(cwd, { recursive: true }));
  const cluster = {
    States: {},
    Subpaths: false,
    Trees: [],
    FilledVolumes: [],
    Others: [],
  };
  return (line, facts = {}) => {
    const services = Object.entries(given).map(([name, one]) => [
      name,
      { image: 'a', restart: 'always', ...(Array.isArray(one) ? { volumes: one } : one) },
    ]);
    const file = join(cwd, 'compose.yaml');
    fs.writeFileSync(
      file,
      JSON.stringify({ name: 'shop', services: Object.fromEntries(services) }),
    );
    execSync(line, { cwd });
    const loaded = loadCompose({ file: [file] }, composeHost()).project;
    const prepared = prepareProject(loaded, projectDisk, classes, { ...cluster, ...facts });
    Object.assign(classes, prepared.classes);
    Object.assign(cluster.States, prepared.states);
    const specs = prepared.request.Services.map(({ Spec }) => Spec.TaskTemplate.ContainerSpec);
    return {
      ...prepared,
      notes: prepared.notes.join('\n'),
      owners: specs[0].Labels['shoal.files.owners'],
      mounts: specs.map(({ Mounts }) =>
        Mounts.map(({ Source, Target }) => `${Source.slice(5, -9)}:${Target}`).join(' '),
      ),
    };
  };
}

const filled = { FilledVolumes: ['shop_data-4342514f'] };

test('a local chown reaches an empty volume, and the plan has the command for one with data', () => {
  const deploy = project({ app: ['./data:/data'] });
  expect(deploy('mkdir data').owners).toBeUndefined();
  expect(deploy('chown 2000:2000 data').owners).toBe('2000:2000:755:/data');
  expect(deploy('chown 3000 data', filled)).toMatchObject({
    owners: '2000:2000:755:/data',
    notes: expect.stringContaining('chown -R 3000:2000 "/data"'),
  });
});

test("a teammate's checkout changes no spec", () => {
  const deploy = project({ app: ['./data:/data', './key:/key:ro', './run:/run.sh:ro', './a:/a'] });
  const first = deploy(
    'mkdir data; touch key run a; chmod 600 key; chmod 744 run; chown -R 1000:1000 .',
  );
  expect(first.paths.flatMap(({ tree }) => (tree ? decodeTree(tree.archive)[0].uid : []))).toEqual([
    1000, 1000, 1000,
  ]);
  expect(deploy('chown -R 501:20 .').request).toEqual(first.request);
  expect(deploy('rmdir data').request).toEqual(first.request);
});

test('an unchanged project keeps the file trees that 0.3.0 has stored', () => {
  const deploy = project(
    { app: ['./src:/app', './data:/data'], web: ['./src/static:/s:ro'] },
    { './data': 'data', './src': 'config' },
  );
  const Trees = [
    'fdba1b550198686471290c278e98fc71f99858184726876a56e66a35b634823b',
    '4312ba880b31745e3b3b518d0a4c021f09b1d2e19c5fc9daec8af2cd8f779f41',
  ];
  const setup =
    'mkdir -p data src/static; touch src/static/a; chmod 744 src/static/a; chown -R 1000 .';
  for (const next of [deploy(`umask 022; ${setup}`, { Trees }), deploy('true', { Trees })]) {
    expect(next.paths.flatMap(({ tree }) => tree?.hash ?? [])).toEqual(Trees);
    expect(next.owners).toBeUndefined();
    expect(next.notes).toContain('./src/static is kept apart from ./src');
  }
});

test.each([{}, { './certs': 'data' }])(
  'a file in a read-only path that was missing is shipped: %j',
  (classes) => {
    const deploy = project({ web: ['./certs:/certs:ro'] }, classes);
    deploy('true');
    expect(deploy('mkdir certs; touch certs/key').paths).toMatchObject([
      { volume: undefined, tree: { files: 1 } },
    ]);
  },
);

test('a read-only path is data if it has some, or a service of any profile writes to it', () => {
  const web = ['./data:/certs:ro'];
  const certbot = { volumes: ['./data/:/out'], profiles: ['tools'] };
  expect(project({ web, certbot })('true').mounts).toEqual(['data:/certs']);
  expect(project({ web }, { './data': 'data' })('mkdir data; touch data/a', filled).mounts).toEqual(
    ['data:/certs'],
  );
});

test('a read-only path is data if a service of another profile writes below it', () => {
  const certbot = { volumes: ['./data/live:/out'], profiles: ['tools'] };
  expect(project({ web: ['./data:/certs:ro'], certbot })('true').mounts).toEqual(['data:/certs']);
});

test('the plan names a local edit in data', () => {
  const deploy = project({ app: ['./data:/data'] });
  expect([
    deploy('mkdir data; echo a >data/a.rdb').notes,
    deploy('touch data/a.rdb').notes,
  ]).toEqual(['', '']);
  expect(deploy('echo b >data/a.rdb').notes).toContain('shoal compose cp ./data/FILE app:/data');
});

test('nested paths share a volume, also after an engine upgrade and without the inner mount', () => {
  const services = {
    app: ['./src:/app', './data:/data'],
    web: ['./src/static:/s:ro', './data/up:/up'],
  };
  const deploy = project(services);
  const first = deploy('mkdir -p src/static; touch src/static/a');
  expect(first.mounts).toEqual([
    'src:/app data:/data data-up:/data/up src-static:/app/static',
    'src-static:/s data-up:/up',
  ]);
  expect(first.notes).toContain('/app/static is a mount of its own');
  expect(deploy('true', { Subpaths: true }).request).toEqual(first.request);
  services.web = [];
  expect(deploy('true').mounts).toEqual([first.mounts[0], '']);
});

test('replicas share a file that another service writes', () => {
  const deploy = project({ web: { volumes: ['./a:/etc/a:ro'], scale: 2 }, writer: ['./a:/a'] });
  expect(deploy('touch a').request.Services[0].Volumes.DataCopies).toHaveLength(1);
});

test('the plan names another stack that has the same path', () => {
  const Others = [{ Stack: 'blog', Path: '../shoal-media' }];
  expect(project({ app: ['../shoal-media:/m'] })('true', { Others }).notes).toContain(
    'the stack blog has its own copy',
  );
});

test('a file that another service has yet to create is mounted from the data around it', () => {
  const { mounts, notes } = project({ init: ['./data:/data'], web: ['./data/a.json:/a.json'] })(
    'true',
  );
  expect(mounts).toEqual(['data:/data', 'data:/a.json']);
  expect(notes).toContain('needs Docker Engine 26');
});
