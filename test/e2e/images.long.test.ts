/**
 * Runs services with images from real public and private registries, using the stock clients:
 * pinned by digest as in swarm mode, with logins, while a registry is down, and with every kind of
 * pull failure.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { runShoal } from '../integration/cli/lib/run.ts';
import { hasContainerdStore, startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';
import { Registry, registryLogin } from '../integration/lib/registry.ts';
import { loadTestImage, testImage } from '../integration/lib/test-image.ts';
import { findDockerClients, outputOf, runCommand, type CommandResult } from './lib/clients.ts';
import type { DockerClient } from './lib/clients.ts';
import { eventually, ShoalNode } from './lib/shoal-node.ts';

const open = '127.0.0.1:5000';
const closed = '127.0.0.1:5001';
const untrusted = '192.168.199.1:5002';
/**
 * Address of the misbehaving proxy (test/integration/lib/odd-registry) in front of the public
 * registry.
 */
const odd = '127.0.0.1:5003';
const manifestType = hasContainerdStore
  ? 'application/vnd.oci.image.manifest.v1+json'
  : 'application/vnd.docker.distribution.manifest.v2+json';
const manifestListType = 'application/vnd.docker.distribution.manifest.list.v2+json';
const digestForm = /sha256:[0-9a-f]{64}/;
const unpinned = 'could not be accessed on a registry to record';

let engine: Dockerd;
let node: ShoalNode;
let registry: Registry;
let closedRegistry: Registry;
let untrustedRegistry: Registry;
let oddRegistry: ChildProcess | undefined;
let configs: string;
/** The digest of the image `web:2` in the public registry. */
let digest: string;

/** Runs a `docker` command directly on the engine, bypassing Shoal. */
async function onEngine(...args: readonly string[]): Promise<string> {
  return outputOf(
    await runCommand(['docker', '-H', `unix://${engine.socketPath}`, ...args], {
      DOCKER_CONFIG: configs,
    }),
  );
}

/** Pushes an image with its own label and layer, and removes the local copy. @returns its digest */
async function push(reference: string, label: string): Promise<string> {
  const container = await onEngine('create', testImage);
  const path = join(configs, 'data');
  await writeFile(path, randomBytes(100_000));
  await onEngine('cp', path, `${container}:/data`);
  await onEngine('commit', '-c', `LABEL which=${label}`, container, reference);
  await onEngine('rm', container);
  const digest = digestForm.exec(await onEngine('push', reference))?.[0] ?? '';
  await onEngine('rmi', reference);
  return digest;
}

async function logIn(): Promise<void> {
  const auth = Buffer.from(`${registryLogin.username}:${registryLogin.password}`).toString(
    'base64',
  );
  await writeFile(join(configs, 'config.json'), JSON.stringify({ auths: { [closed]: { auth } } }));
}

async function logOut(): Promise<void> {
  await rm(join(configs, 'config.json'), { force: true });
}

async function startOddRegistry(): Promise<void> {
  const [program = '', ...prefix] = engine.inside;
  const script = join(import.meta.dirname, '../integration/lib/odd-registry/main.ts');
  const args = [...prefix, process.execPath, script, '5003', '5000'];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  oddRegistry = child;
  await once(child.stdout, 'data');
}

beforeAll(async () => {
  configs = await mkdtemp(join(tmpdir(), 'shoal-config-'));
  engine = await startDockerd({ prefersContainerd: true });
  await loadTestImage(engine.socketPath);
  registry = await Registry.start(engine, { address: open });
  closedRegistry = await Registry.start(engine, { address: closed, isClosed: true });
  untrustedRegistry = await Registry.start(engine, { address: untrusted, isTls: true });
  await startOddRegistry();
  digest = await push(`${open}/web:2`, 'two');
  await logIn();
  await push(`${closed}/own:1`, 'own');
  await logOut();
  node = await ShoalNode.start(engine);
  expect(await node.shoal('init')).toMatchObject({ code: 0 });
}, 120_000);

afterAll(async () => {
  oddRegistry?.kill();
  await node?.[Symbol.asyncDispose]();
  for (const each of [registry, closedRegistry, untrustedRegistry])
    await each?.[Symbol.asyncDispose]();
  await engine?.stop();
  await rm(configs, { recursive: true, force: true });
});

/**
 * Returns a function that runs `client` against the daemon, with the registry logins in `configs`.
 */
function dockerOf(client: DockerClient): (...args: readonly string[]) => Promise<CommandResult> {
  return async (...args) =>
    await runCommand([client.program, ...args], {
      DOCKER_HOST: `unix://${node.socketPath}`,
      DOCKER_CONFIG: configs,
    });
}

/** Waits until the status of the newest task of `web` satisfies `isWanted`, and returns it. */
async function taskWhere(
  isWanted: (task: {
    readonly state: string;
    readonly error: string;
    readonly message: string;
  }) => boolean,
): Promise<{ readonly state: string; readonly error: string; readonly message: string }> {
  let last = '';
  return await eventually(
    `a task that is as wanted`,
    async () => {
      const format = '{{.Status.State}}\t{{.Status.Err}}\t{{.Status.Message}}';
      const ids = await runCommand(
        ['docker', '-H', `unix://${node.socketPath}`, 'service', 'ps', '-q', '--no-trunc', 'web'],
        {},
      );
      const tasks = ids.stdout.split('\n').filter(Boolean);
      if (tasks.length === 0) return undefined;
      const inspected = await runCommand(
        ['docker', '-H', `unix://${node.socketPath}`, 'inspect', '--format', format, ...tasks],
        {},
      );
      last = inspected.stdout;
      return inspected.stdout
        .split('\n')
        .map((line) => line.split('\t'))
        .map(([state = '', error = '', message = '']) => ({ state, error, message }))
        .find(isWanted);
    },
    60_000,
  ).catch((error: unknown) => {
    throw new Error(last, { cause: error });
  });
}

/** Waits until the images of the running containers have exactly these labels. */
async function whichRun(...labels: readonly string[]): Promise<void> {
  const format = '{{.State.Running}} {{index .Config.Labels "which"}}';
  await eventually(`${labels.join(' and ')} run`, async () => {
    const ids = Object.keys(await node.containers());
    const seen = ids.length === 0 ? '' : await onEngine('inspect', '-f', format, ...ids);
    const running = seen.split('\n').filter((line) => line.startsWith('true'));
    return running.join(' ') === labels.map((label) => `true ${label}`).join(' ')
      ? true
      : undefined;
  });
}

async function removeWeb(): Promise<void> {
  await node.shoal('service', 'rm', 'web');
  await eventually('its containers are gone', async () =>
    Object.keys(await node.containers()).length === 0 ? true : undefined,
  );
}

async function forgetImages(): Promise<void> {
  const ids = await onEngine('images', '-q', '--no-trunc', '--filter', 'label=which');
  const unique = [...new Set(ids.split('\n').filter(Boolean))];
  if (unique.length > 0) await onEngine('rmi', '-f', ...unique);
}

describe.each(findDockerClients())('docker $version', (client) => {
  const docker = dockerOf(client);

  test('a service runs the image that its tag meant when it was made, until it is updated', async () => {
    const reference = `${open}/web:of-${client.version}`;
    const digest = await push(reference, 'one');
    const update = ['service', 'update', '--detach'];
    const isImage = async (image: string): Promise<void> => {
      const format = '{{.Spec.TaskTemplate.ContainerSpec.Image}}';
      expect(outputOf(await docker('service', 'inspect', 'web', '-f', format))).toBe(image);
    };
    const created = await docker('service', 'create', '--detach', '--name', 'web', reference);
    expect(created.stderr).not.toContain(unpinned);
    await isImage(`${reference}@${digest}`);
    await whichRun('one');
    for (const list of [['ls'], ['ps', 'web']])
      expect(outputOf(await docker('service', ...list, '--format', '{{.Image}}'))).toBe(reference);

    const moved = await push(reference, 'moved');
    outputOf(await docker(...update, '--replicas', '2', 'web'));
    await whichRun('one', 'one');
    // Client 29 does not look the digest up for an update (docker/cli#7302).
    const given = client.version.startsWith('29.') ? `${reference}@${moved}` : reference;
    outputOf(await docker(...update, '--image', given, 'web'));
    await isImage(`${reference}@${moved}`);
    await whichRun('moved', 'moved');
    outputOf(await docker(...update, '--no-resolve-image', '--image', `${open}/web:2`, 'web'));
    await isImage(`${open}/web:2`);
    await whichRun('two', 'two');
    outputOf(await docker('service', 'rollback', '--detach', 'web'));
    await isImage(`${reference}@${moved}`);
    await whichRun('moved', 'moved');
    await removeWeb();
    await forgetImages();
  }, 60_000);

  test('the login of the client pulls the image, is kept with the service, and never shown', async () => {
    const create = [
      'service',
      'create',
      '--detach',
      '--name',
      'web',
      '--with-registry-auth',
      `${closed}/own:1`,
    ];
    await logOut();
    expect((await docker(...create)).stderr).toContain(unpinned);
    const refused = await taskWhere(({ state }) => state === 'rejected');
    expect(refused.error).toMatch(
      /^No such image: 127\.0\.0\.1:5001\/own:1: the registry requires valid credentials: .*no basic auth/,
    );
    await removeWeb();

    await logIn();
    const created = await docker(...create);
    await logOut();
    expect(created.stderr).not.toContain(unpinned);
    await taskWhere(({ state }) => state === 'running');
    const secret = Buffer.from(registryLogin.password).toString('base64').slice(0, 8);
    const tasks = outputOf(await docker('service', 'ps', '-q', 'web')).split('\n');
    const shown = await Promise.all([
      docker('service', 'inspect', 'web'),
      docker('inspect', ...tasks),
    ]);
    for (const { stdout } of shown) expect(stdout).not.toMatch(/auth/i);

    await forgetImages().catch(() => undefined);
    await onEngine('rm', '-f', ...Object.keys(await node.containers()));
    await forgetImages();
    outputOf(await docker('service', 'update', '--detach', '--force', 'web'));
    await eventually(
      'a task runs that was pulled with the login of the service',
      async () => {
        const images = await onEngine('images', '-q', '--filter', 'label=which=own');
        return images === '' ? undefined : true;
      },
      60_000,
    );
    await taskWhere(({ state }) => state === 'running');
    const log = await readFile(node.logPath, 'utf8');
    expect(log).not.toContain(secret);
    expect(log).not.toContain(registryLogin.password);
    await removeWeb();
    await forgetImages();
  }, 120_000);

  test('an image that the engine has runs while its registry is away', async () => {
    await onEngine('pull', `${open}/web:2`);
    await registry.stop();
    try {
      const create = ['service', 'create', '--detach', '--name', 'web', `${open}/web:2`];
      expect((await docker(...create)).stderr).toContain(unpinned);
      await whichRun('two');
    } finally {
      await registry.start();
    }
    await removeWeb();
    await forgetImages();
  }, 60_000);
});

test("the cluster's login serves waiting tasks and digest lookups, and is never shown", async () => {
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no client');
  const docker = dockerOf(client);
  const { username, password } = registryLogin;
  const create = ['service', 'create', '-d', '--restart-delay', '500ms', '--name', 'web'];
  outputOf(await docker(...create, `${closed}/own:1`));
  await taskWhere(({ state }) => state === 'rejected');
  const login = ['registry', 'login', closed, '-u', username, '--password-stdin'];
  const stored = await runShoal(`unix://${node.socketPath}`, login, `\uFEFF${password}\r\n`);
  expect(stored).toMatchObject({ code: 0, out: `Stored the login for ${closed}.\n` });
  await whichRun('own');
  await removeWeb();
  await forgetImages();

  // A client that is not logged in sends an empty login with this flag.
  const created = await docker(...create, '--with-registry-auth', `${closed}/own:1`);
  expect(created.stderr).not.toContain(unpinned);
  await whichRun('own');
  const auth = Buffer.from(JSON.stringify({ username, password })).toString('base64').slice(0, -8);
  const shown = [
    outputOf(await node.shoal('registry', 'ls', '--json')),
    outputOf(await node.shoal('timeline')),
    outputOf(await docker('service', 'inspect', 'web')),
    outputOf(await docker('inspect', outputOf(await docker('service', 'ps', '-q', 'web')))),
    await readFile(node.logPath, 'utf8'),
  ].join();
  expect(shown).toContain(`the login for registry ${closed} was stored`);
  for (const secret of [password, auth]) expect(shown).not.toContain(secret);
  const search = ['grep', '-rlF', '-e', password, '-e', auth, node.dataRoot];
  expect((await runCommand(search, {})).stdout).toBe('');
  outputOf(await node.shoal('registry', 'logout', closed));
  await removeWeb();
  await forgetImages();
}, 60_000);

describe('an image that cannot be had', () => {
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no client');
  const docker = dockerOf(client);

  async function errorOf(image: string, ...more: readonly string[]): Promise<string> {
    const flags = [
      '--detach',
      '--no-resolve-image',
      '--restart-condition',
      'none',
      '--name',
      'web',
    ];
    outputOf(await docker('service', 'create', ...flags, ...more, image));
    const { error } = await taskWhere(({ state }) => state === 'rejected' || state === 'failed');
    await removeWeb();
    return error;
  }

  /** Fetches the manifest and config of an image in the public registry. */
  async function manifestOf(
    tag: string,
  ): Promise<{ readonly text: string; readonly config: string; readonly layer: string }> {
    const text = await registry.curl(`/v2/web/manifests/${tag}`, '-H', `Accept: ${manifestType}`);
    const found = [...text.matchAll(/"digest": ?"(sha256:[0-9a-f]+)"/g)].map(
      ([, digest = '']) => digest,
    );
    return { text, config: found[0] ?? '', layer: found.at(-1) ?? '' };
  }

  async function putManifest(tag: string, type: string, text: string): Promise<void> {
    await registry.curl(
      `/v2/web/manifests/${tag}`,
      '-X',
      'PUT',
      '-H',
      `Content-Type: ${type}`,
      '--data-binary',
      text,
    );
  }

  test.each([
    ...[`${open}/web:nope`, `${open}/none:1`, `${open}/web@sha256:${'1'.repeat(64)}`].map(
      (image) => [
        image,
        `the registry has no such image: ${hasContainerdStore ? 'failed to resolve reference "' : 'manifest for '}${image}`,
      ],
    ),
    [`${closed}/own:1`, 'the registry requires valid credentials: '],
    [`${odd}/forbidden:1`, 'no such repository, or no access to it: '],
    [`${odd}/denied:1`, 'no such repository, or no access to it: '],
    [`${odd}/unavailable:1`, 'the registry returned a server error: '],
    ['127.0.0.1:1/web:1', 'the registry refuses connections: '],
    [`${untrusted}/web:1`, 'no trusted TLS connection to the registry: '],
  ])('%s: %s', async (image, words) => {
    expect(await errorOf(image)).toContain(`No such image: ${image}: ${words}`);
  });

  test('is for another platform, as its list says', async () => {
    const { text } = await manifestOf('2');
    const entry = {
      mediaType: manifestType,
      size: text.length,
      digest,
      platform: { architecture: 'arm64', os: 'linux' },
    };
    await putManifest(
      'arm',
      manifestListType,
      JSON.stringify({ schemaVersion: 2, mediaType: manifestListType, manifests: [entry] }),
    );
    expect(await errorOf(`${open}/web:arm`)).toBe(
      `No such image: ${open}/web:arm: the image was not built for the platform of this node: no matching manifest for linux/amd64 in the manifest list entries${hasContainerdStore ? ': no match for platform in manifest: not found' : ''}`,
    );
    const pinned = await docker(
      'service',
      'create',
      '--detach',
      '--name',
      'web',
      `${open}/web:arm`,
    );
    expect(pinned.stderr).not.toContain(unpinned);
    const pending = await taskWhere(({ error }) => error !== '');
    expect(pending).toMatchObject({
      state: 'pending',
      error: 'no suitable node (unsupported platform on 1 node)',
    });
    await removeWeb();
  });

  test('is for another machine, as one learns when its program fails', async () => {
    const { text, config } = await manifestOf('2');
    const foreign = (await registry.curl(`/v2/web/blobs/${config}`)).replace('"amd64"', '"arm64"');
    const hex = createHash('sha256').update(foreign).digest('hex');
    const started = await registry.curl('/v2/web/blobs/uploads/', '-X', 'POST', '-i');
    const upload = /^location: https?:\/\/[^/]+(\S+)/im.exec(started)?.[1] ?? '';
    const path = `${upload}&digest=sha256:${hex}`;
    const type = 'Content-Type: application/octet-stream';
    await registry.curl(path, '-X', 'PUT', '-H', type, '--data-binary', foreign);
    await putManifest('foreign', manifestType, text.replace(config, `sha256:${hex}`));
    const flags = ['-e', 'EXIT_AFTER_MS=1', '-e', 'EXIT_CODE=1'];
    expect(await errorOf(`${open}/web:foreign`, ...flags)).toBe(
      'task: non-zero exit (1): the image was built for arm64, this node is amd64',
    );
    await forgetImages();
  });

  test('finds no room on the disk, and runs when there is', async () => {
    const downloads = hasContainerdStore
      ? 'data/containerd/daemon/io.containerd.content.v1.content/ingest'
      : 'data/tmp';
    const temporary = engine.socketPath.replace(/docker\.sock$/, downloads);
    await engine.exec('mount', ['-t', 'tmpfs', '-o', 'size=16k', 'none', temporary]);
    try {
      const flags = ['--detach', '--restart-delay', '500ms', '--name', 'web', `${open}/web:2`];
      outputOf(await docker('service', 'create', ...flags));
      const { error } = await taskWhere(({ state }) => state === 'rejected');
      expect(error).toMatch(
        /: the disk of this node is full: (failed to copy: failed to send write: )?write .*: no space left on device(; crash loop|$)/,
      );
    } finally {
      await engine.exec('umount', ['-l', temporary]);
    }
    await taskWhere(({ state }) => state === 'running');
    await removeWeb();
    await forgetImages();
  });

  test('does not match its digest', async () => {
    const { layer } = await manifestOf('2');
    await forgetImages();
    await registry.spoil(layer);
    try {
      const cause = hasContainerdStore
        ? 'failed commit on ref "layer-'
        : 'filesystem layer verification failed for digest ';
      expect(await errorOf(`${open}/web:2`)).toContain(
        `: the downloaded content does not match its digest: ${cause}sha256:`,
      );
    } finally {
      await registry.spoil(layer);
    }
  });
});

test('a slow registry gives the new image of a tag that has moved', async () => {
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no client');
  const docker = dockerOf(client);
  const image = `${odd}/slow:latest`;
  await push(`${open}/slow:latest`, 'old');
  await onEngine('pull', image);
  await push(`${open}/slow:latest`, 'new');
  const created = await docker('service', 'create', '-d', '--name', 'web', image);
  expect(created.stderr).not.toContain(unpinned);
  await whichRun('new');
  // `--no-resolve-image` sends only the tag, as a client does whose digest lookup has failed.
  await push(`${open}/slow:latest`, 'newer');
  outputOf(await docker('service', 'update', '-d', '--no-resolve-image', '--image', image, 'web'));
  await whichRun('newer');
  await removeWeb();
  await forgetImages();
}, 90_000);

describe('a registry that is silent', () => {
  test('keeps no client waiting for long, and is asked little', async () => {
    const [client] = findDockerClients();
    if (client === undefined) throw new Error('there is no client');
    const docker = dockerOf(client);
    const before = (await registry.log()).length;
    registry.pause();
    const startMs = performance.now();
    const names = Array.from({ length: 10 }, (_, index) => `silent-${String(index)}`);
    const created = await Promise.all(
      names.map((name) =>
        docker(
          'service',
          'create',
          '--detach',
          '--replicas',
          '0',
          '--name',
          name,
          `${open}/${name}:1`,
        ),
      ),
    );
    const tookMs = performance.now() - startMs;
    registry.resume();
    for (const { code, stderr } of created) {
      expect(code).toBe(0);
      expect(stderr).toContain(unpinned);
    }
    expect(tookMs).toBeLessThan(15_000);
    outputOf(await docker('service', 'rm', ...names));
    await eventually('the registry goes on', async () =>
      (await registry.log()).length > before ? true : undefined,
    );
    const asked = (await registry.log()).slice(before);
    // After a pause, a registry gets four lookups until it responds.
    expect(names.filter((name) => asked.includes(`/v2/${name}/`)).length).toBeLessThanOrEqual(4);
  }, 60_000);
});

test('a task that is taken off the network of the swarm fails with the reason and is replaced', async () => {
  const flags = ['--detach', '--restart-delay', '500ms', '--name', 'web', '-p', '8080:80'];
  outputOf(await node.shoal('service', 'create', ...flags, testImage));
  await taskWhere(({ state }) => state === 'running');
  const [id = ''] = Object.keys(await node.containers());
  await onEngine('network', 'disconnect', '-f', 'shoal_ingress', id);
  const failed = await taskWhere(({ state }) => state === 'failed');
  expect(failed.error).toMatch(
    /^the container was disconnected from the network of its address 10\.219\.0\.\d+$/,
  );
  await taskWhere(({ state }) => state === 'running');
  await removeWeb();
});
