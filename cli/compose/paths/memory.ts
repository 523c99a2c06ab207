import type { StackPaths } from '../../../proto/http/stack-paths.ts';
import { pathVolumeName } from '../translate/names.ts';
import { relativePath, type ProjectDisk } from './disk.ts';
import type { ProjectSource } from './uses.ts';

/**
 * What a stack remembers about a path besides its class. Clusters store these names.
 *
 * - `checkout`: the `UID:GID` that the files of the checkout's owner get.
 * - `system`: `mac` if the files get the owners and modes of `mac-owners.ts` instead.
 * - `owner`: the `UID:GID:MODE` that an empty data directory gets.
 * - `seen`: the local `UID:GID:MODE` that the data started with.
 * - `content`: the digest of the local files that the data started with.
 * - `in PATH`: `shown` if mounts of the directory PATH show this path's volume, `apart` if they do not.
 */
type Fact = 'checkout' | 'system' | 'owner' | 'seen' | 'content' | `in ${string}`;

/** What earlier releases have decided about a project's paths, and what this one adds. Paths are absolute. */
export class PathMemory {
  /** Undefined if the project mounts none of its paths. */
  readonly cluster: StackPaths | undefined;
  readonly #project: ProjectSource;
  readonly #classes: Readonly<Record<string, string>>;
  readonly #added = new Map<string, Record<string, unknown>>();

  constructor(
    project: ProjectSource,
    classes: Readonly<Record<string, string>>,
    cluster: StackPaths | undefined,
  ) {
    this.#project = project;
    this.#classes = classes;
    this.cluster = cluster;
  }

  /** The `PathStates` of the release. */
  get states(): Readonly<Record<string, string>> | undefined {
    if (this.cluster === undefined) return undefined;
    return Object.fromEntries([...this.#added].map(([path, all]) => [path, JSON.stringify(all)]));
  }

  shown(source: string): string {
    return relativePath(source, this.#project.directory);
  }

  classOf(source: string): string | undefined {
    return this.#classes[this.shown(source)];
  }

  /** True if the path's own volume has data, or may have. */
  isFilled(source: string): boolean {
    const volume = pathVolumeName(this.#project.model.name, this.shown(source));
    return (
      this.classOf(source) !== undefined && this.cluster?.FilledVolumes.includes(volume) !== false
    );
  }

  /** What an earlier release has stored. */
  get(source: string, fact: Fact): string | undefined {
    const value = this.#stored(source)[fact];
    return typeof value === 'string' ? value : undefined;
  }

  set(source: string, fact: Fact, value: string): void {
    const path = this.shown(source);
    this.#added.set(path, { ...(this.#added.get(path) ?? this.#stored(source)), [fact]: value });
  }

  /** The paths below a directory that have a state. */
  below(source: string): string[] {
    const path = this.shown(source);
    return Object.keys(this.cluster?.States ?? {})
      .filter((other) => other.startsWith(`${path}/`))
      .map((other) => other.slice(path.length))
      .filter((rest) => !/\/\.{0,2}(?:\/|$)/.test(rest))
      .map((rest) => source + rest);
  }

  #stored(source: string): Record<string, unknown> {
    try {
      return { ...(JSON.parse(this.cluster?.States[this.shown(source)] ?? '{}') as object) };
    } catch {
      return {};
    }
  }
}

export interface PathScope {
  readonly project: ProjectSource;
  readonly disk: ProjectDisk;
  readonly memory: PathMemory;
}
