import { EngineImageClient } from '../../../common/platform/engine/image-client.ts';
import { ImageArchiveFiles } from '../../../common/platform/image-archive-files.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { Random } from '../../../common/pure/random.ts';
import type { WorkerParts } from '../../../worker/worker.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { Walk } from '../../walk/plan.ts';
import type { Incarnation } from '../machines/incarnation.ts';
import type { Machine } from '../machines/machine.ts';
import { oneOf } from '../runner/options.ts';
import { BuiltImages } from './built-images.ts';
import { composeImages } from './images.ts';
import { NodeTreeFiles, type TreeWrites } from './trees.ts';

interface World {
  readonly nodes: readonly Machine[];
  readonly clock: Clock;
  readonly random: Random;
  readonly seen: Set<string>;
}

/** One run of a daemon. */
interface Process {
  readonly life: Incarnation;
  readonly clock: Clock;
  readonly disk: Disk;
}

/** Only such a walk gets `Shipping`, because the jobs that keep images and trees cost steps. */
export function shipsAnything(walk: Walk | undefined): boolean {
  return /"isBuilt":true|"files":"\w/.test(JSON.stringify(walk ?? {}));
}

/** The built images and the project files on all machines. */
export class Shipping {
  /** The user's own engine. Without one, a manager builds. */
  readonly laptop: BuiltImages | undefined;
  readonly #seen: Set<string>;
  readonly #nodes = new Map<string, { images: BuiltImages; trees: NodeTreeFiles }>();

  constructor({ nodes, clock, seen, random: parent }: World) {
    this.#seen = seen;
    const random = parent.fork('shipping');
    const workMs = oneOf(random, [200, 2000, 10_000]);
    const imagesOf = (name: string, engine: FakeEngine) =>
      new BuiltImages({ name, engine, clock, workMs, isContainerd: random.below(2) === 0 });
    if (random.below(2) === 0)
      this.laptop = imagesOf('laptop', new FakeEngine({ clock, random, images: composeImages }));
    const writes: TreeWrites = new Map();
    for (const { name, engine, volumes } of nodes)
      this.#nodes.set(name, {
        images: imagesOf(name, engine),
        trees: new NodeTreeFiles(volumes, writes),
      });
    for (const node of nodes) node.space.tagsOf = (id) => this.on(node).images.tagsOf(id);
  }

  on({ name }: { readonly name: string }): { images: BuiltImages; trees: NodeTreeFiles } {
    return this.#nodes.get(name);
  }

  /** Reads a file of a container's mounts or of its built image. */
  read(node: Machine, { body }: FakeContainer, path: string): string | undefined {
    const { images, trees } = this.on(node);
    const mount = body.HostConfig?.Mounts?.find(({ Target }) => path.startsWith(`${Target}/`));
    const text = mount
      ? trees.read(mount, path.slice(mount.Target.length + 1))
      : images.read(body.Image, path);
    if (text !== undefined) this.#seen.add(mount ? 'project files served' : 'a built image served');
    return text;
  }

  workerParts(node: Machine, { life, clock, disk }: Process, folder: string): Partial<WorkerParts> {
    return {
      engineImages: this.#client(node, life),
      imageArchives: new ImageArchiveFiles(disk, `${folder}/images`, uncompressed),
      treeHost: this.on(node).trees.host(clock, async () => {
        await disk.exists('/');
      }),
    };
  }

  /** The product's client, over a transport that responds only while the daemon runs. */
  #client(node: Machine, life: Incarnation): EngineImages {
    const serve = (call, signal) => life.hold(this.on(node).images.serve(call, signal));
    return new EngineImageClient({
      request: async (call, signal) => {
        try {
          const text = Buffer.concat(await serve(call, signal)).toString();
          if (text.includes('Loaded image')) this.#seen.add('a built image reached another node');
          return { statusCode: 200, text };
        } catch (error) {
          if (!isShoalError(error) || !call.accept?.includes(error.fields?.statusCode)) throw error;
          return { statusCode: error.fields.statusCode, text: '{}' };
        }
      },
      stream: async (call, _silenceMs, signal) => streamOf(await serve(call, signal)),
    });
  }
}

/** Stands in for zlib, whose threads do not run on virtual time. */
export const uncompressed = async (block: Uint8Array): Promise<Uint8Array> => block;

export async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
