// Marks the images that a build leaves in a node's engine, and removes those of the build before. The node removes the last ones.
import { buildRepository, resultTagOf } from '../../../../common/pure/images/image-reference.ts';
import type { BuildRoomRequest } from '../../../../proto/http/builds.ts';
import { CliError, type DaemonApi } from '../../context.ts';
import { unlessRefused } from '../../resources.ts';
import { routeRequest } from '../../shoal-api.ts';
import { findImage, getJson } from './engine.ts';

interface Listed {
  readonly Id?: string;
  readonly RepoTags?: readonly string[] | null;
}

/** True if the client's engine is the manager's, as when `shoal deploy` runs on a node. Cloned machines share an id. */
export async function isSameEngine(
  engines: readonly [DaemonApi, DaemonApi],
  signal: AbortSignal,
): Promise<boolean> {
  const identify = async (engine: DaemonApi): Promise<string | undefined> => {
    const info = await unlessRefused(
      getJson<{ ID: string; Name: string; DockerRootDir: string }>(engine, '/info', signal),
    );
    return info?.ID ? `${info.ID} ${info.Name} ${info.DockerRootDir}` : undefined;
  };
  const [first, second] = await Promise.all(engines.map(identify));
  return first !== undefined && first === second;
}

/** Waits until the node has freed disk space, which it holds until `signal` aborts. Returns false if it cannot. */
export async function holdRoom(
  api: DaemonApi,
  body: BuildRoomRequest,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const held = await api.stream(routeRequest('POST /shoal/builds/room', { body }), signal);
    return (await held[Symbol.asyncIterator]().next()).done !== true;
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
}

/** One build whose result gets `resultTag`. It never touches an image that has no tag of an earlier build and was there before. */
export class NodeBuild {
  readonly #engine: DaemonApi;
  readonly #resultTag: string;
  readonly #before: readonly Listed[] | undefined;
  /** The short ids of the steps that the classic builder has made or reused. BuildKit leaves no images of stages. */
  readonly #steps = new Set<string>();
  #rest = '';

  private constructor(engine: DaemonApi, resultTag: string, before: readonly Listed[] | undefined) {
    this.#engine = engine;
    this.#resultTag = resultTag;
    this.#before = before;
  }

  static async begin(engine: DaemonApi, tag: string, signal: AbortSignal): Promise<NodeBuild> {
    return new NodeBuild(engine, tag, await list(engine, { all: '1' }, signal));
  }

  /** Takes the build's output. */
  read(text: string): void {
    const lines = (this.#rest + text).split('\n');
    this.#rest = (lines.pop() ?? '').slice(-100);
    for (const line of lines) {
      const id = /^ ---> ([0-9a-f]{12})\s*$/.exec(line)?.[1];
      if (id !== undefined) this.#steps.add(id);
    }
  }

  /** A failed build removes nothing, because the next one may reuse the stages of the last good one. */
  async end(isBuilt: boolean, signal: AbortSignal): Promise<void> {
    const engine = this.#engine;
    const resultTag = this.#resultTag;
    const before = this.#before;
    if (before === undefined) return;
    // Tidying never fails a deploy. An engine refuses to remove an image that a container uses.
    const remove = (name: string): Promise<unknown> =>
      unlessRefused(engine.call({ method: 'DELETE', path: `/images/${name}` }, signal));
    const known = new Set(before.map(({ Id }) => Id));
    const filters = JSON.stringify({ dangling: ['true'] });
    for (const { Id = '' } of (await list(engine, { filters }, signal)) ?? []) {
      if (known.has(Id) || !this.#steps.has(shortId(Id))) continue;
      const tag = `${resultTag.slice(buildRepository.length + 1)}-${shortId(Id)}`;
      const query = { repo: buildRepository, tag };
      const tagged = engine.call({ method: 'POST', path: `/images/${Id}/tag`, query }, signal);
      // A full disk has no room for the tag, and nothing would find the stage later.
      await tagged.catch(() => remove(Id));
    }
    if (!isBuilt) return;
    for (const { Id = '', RepoTags } of before) {
      if (this.#steps.has(shortId(Id))) continue;
      for (const tag of (RepoTags ?? []).filter((one) => resultTagOf(one) === resultTag)) {
        if (tag !== resultTag) await remove(tag);
        else if ((await unlessRefused(findImage(engine, Id, signal)))?.isTagged === false)
          await remove(Id);
      }
    }
  }
}

function shortId(id: string): string {
  return id.slice(7, 19);
}

async function list(
  engine: DaemonApi,
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<readonly Listed[] | undefined> {
  const request = { method: 'GET', path: '/images/json', query } as const;
  const images = await unlessRefused(engine.call(request, signal));
  return Array.isArray(images) ? (images as readonly Listed[]) : undefined;
}
