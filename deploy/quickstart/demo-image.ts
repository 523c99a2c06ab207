import { chmod, copyFile, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { runProgram } from '../../common/platform/programs.ts';
import { negotiateVersion, preferredApiVersion } from '../../common/pure/docker/engine-versions.ts';
import { callSocket, getJson, member } from './socket-http.ts';

/** The image and the volume that demo/compose.yaml names. */
export const demoImage = 'shoal-demo:3';
const demoVolume = 'shoal-demo-count';

const importLimitMs = 120_000;

async function versionPrefix(engineSocket: string): Promise<string> {
  const version = await getJson(engineSocket, '/version');
  const bound = (name: string): string => String(member(version, name));
  return `/v${negotiateVersion({ minimum: bound('MinAPIVersion'), maximum: bound('ApiVersion') }, preferredApiVersion)}`;
}

/** True when the engine has the image already. */
export async function hasDemoImage(engineSocket: string): Promise<boolean> {
  const path = `${await versionPrefix(engineSocket)}/images/${demoImage}/json`;
  const call = { socketPath: engineSocket, method: 'GET', path, limitMs: 30_000 };
  return (await callSocket(call)).status === 200;
}

/**
 * Removes the image and the volume. The engine keeps what one of the user's own containers uses.
 * @returns the engine's reason for each refusal
 */
export async function removeDemoFiles(engineSocket: string): Promise<readonly string[]> {
  const prefix = await versionPrefix(engineSocket);
  const names = member(
    await getJson(engineSocket, `${prefix}/images/${demoImage}/json`),
    'RepoTags',
  );
  // `shoal push` has given the image a second tag, and a daemon that was killed while it archived the image has left a third.
  const tags = (Array.isArray(names) ? names.map(String) : []).filter(
    (tag) => tag === demoImage || /^shoal-pushed:|\/shoal-export:/.test(tag),
  );
  const refusals: string[] = [];
  for (const path of [...tags.map((tag) => `/images/${tag}`), `/volumes/${demoVolume}`]) {
    const { status, text } = await callSocket({
      socketPath: engineSocket,
      method: 'DELETE',
      path: prefix + path,
      limitMs: 30_000,
    });
    if (status >= 400 && status !== 404) refusals.push(String(member(JSON.parse(text), 'message')));
  }
  return refusals;
}

/**
 * Builds the demo image from local files, so that it needs neither a registry nor a compiler: this
 * Node binary, its shared libraries, and the demo's source file.
 */
export async function buildDemoImage(engineSocket: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-demo-'));
  try {
    const image = join(directory, 'image');
    const node = process.execPath;
    await place(image, '/node', node);
    for (const library of await sharedLibraries(node)) await place(image, library, library);
    await place(image, '/demo.ts', join(import.meta.dirname, 'demo', 'main.ts'));
    // A new volume gets the mode of its mount point, and the counter does not run as root.
    await mkdir(join(image, 'data'));
    await chmod(join(image, 'data'), 0o777);
    const archive = join(directory, 'image.tar');
    await runProgram('tar', ['--owner=0', '--group=0', '-C', image, '-cf', archive, '.']);
    await importImage(engineSocket, await readFile(archive));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Lists a program's shared libraries with `ldd`, including the dynamic loader. */
async function sharedLibraries(program: string): Promise<readonly string[]> {
  const { stdout } = await runProgram('ldd', [program]);
  return [...stdout.matchAll(/(\/\S+) \(0x/g)].map(([, path]) => path ?? '');
}

/**
 * Copies a file into the image, following symbolic links because their targets would be missing
 * there.
 */
async function place(image: string, path: string, source: string): Promise<void> {
  const target = join(image, path);
  await mkdir(dirname(target), { recursive: true });
  await copyFile(source, target);
  await chmod(target, 0o755);
}

async function importImage(engineSocket: string, archive: Uint8Array): Promise<void> {
  const [repository = '', tag = ''] = demoImage.split(':');
  const changes = ['ENTRYPOINT ["/node","/demo.ts"]', 'USER 65534:65534'];
  const query = new URLSearchParams({ fromSrc: '-', repo: repository, tag });
  for (const change of changes) query.append('changes', change);
  const answer = await callSocket({
    socketPath: engineSocket,
    method: 'POST',
    path: `${await versionPrefix(engineSocket)}/images/create?${query.toString()}`,
    body: archive,
    contentType: 'application/x-tar',
    limitMs: importLimitMs,
  });
  if (answer.status !== 200 || answer.text.includes('"error"')) {
    throw new Error(`the engine did not take the demo image: ${answer.text.trim()}`);
  }
}
