import { readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { listOf, numberOf, textOf } from '../../../common/platform/engine/parse.ts';
import type { EngineVolumeClient } from '../../../common/platform/engine/volume-client.ts';
import { hostFiles } from '../../../common/platform/host-files.ts';
import type { VolumeUser } from '../../../common/ports/engine-api.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import { holdsNoData } from '../../../common/pure/volumes/system-paths.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { Lanes } from '../../../common/run/lanes.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import { isHostPath } from '../users.ts';
import { unless } from './file-errors.ts';
import { bindsLink } from './pairs/pair-links.ts';

/** Beyond these, the oldest periods of a directory are merged, and the oldest of all are dropped. */
const periodsMax = { perDirectory: 8, all: 4096 };
const unwritable = ['ENOENT', 'EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT', 'EIO'];
const lookMs = 5000;

export interface WritablePeriodsParts {
  readonly volumes: Pick<EngineVolumeClient, 'users' | 'createdAtMs' | 'listLocal'>;
  readonly storage: (signal: AbortSignal) => Promise<{ readonly root: string }>;
}

interface Period {
  /** Has no links. */
  readonly directory: string;
  fromMs: number;
  /** Infinite while a container has the mount, even a stopped one. */
  untilMs: number;
}

export interface Writers {
  readonly periods: readonly Readonly<Period>[];
  readonly containers: readonly (VolumeUser & { readonly directories: readonly string[] })[];
}

/** Records when containers could write to which host directories, because a link outlasts the container that made it. */
export class WritablePeriods {
  readonly #parts: WritablePeriodsParts;
  readonly #turns = new Lanes(1);
  /** By container. */
  #directories: ReadonlyMap<string, readonly string[]> = new Map();
  #isLooking = false;
  #periods: Period[] | undefined;
  #stored = JSON.stringify({ periods: [] });

  constructor(parts: WritablePeriodsParts) {
    this.#parts = parts;
  }

  knows(containerId: string): boolean {
    return this.#directories.has(containerId);
  }

  /** Adds the engine's present containers to the record. */
  update(signal: AbortSignal): Promise<Writers> {
    return this.#turns.run('', () => this.#update(signal), signal);
  }

  async #update(signal: AbortSignal): Promise<Writers> {
    const { volumes, storage } = this.#parts;
    const path = join((await storage(signal)).root, 'shoal-writable.json');
    const periods = (this.#periods ??= await readPeriods(path));
    const containers = await this.#containers(signal);
    const open = periods.filter(({ untilMs }) => untilMs === Infinity);
    const mounted = new Set(containers.flatMap(({ directories }) => directories));
    for (const period of open) if (!mounted.delete(period.directory)) period.untilMs = Date.now();
    for (const directory of mounted) {
      // The engine lists the oldest container last.
      const first = containers.findLast(({ directories }) => directories.includes(directory));
      const fromMs = first && (await volumes.createdAtMs(first.containerId, signal));
      add(periods, { directory, fromMs: fromMs ?? Date.now(), untilMs: Infinity });
    }
    const text = JSON.stringify({ periods });
    if (text !== this.#stored) {
      const write = replaceFile(hostFiles, { path }, (file) => file.writeFile(text));
      await unless(
        unwritable,
        write.then(() => (this.#stored = text)),
      );
    }
    this.#directories = new Map(containers.map((one) => [one.containerId, one.directories]));
    return { periods, containers };
  }

  async #containers(signal: AbortSignal): Promise<Writers['containers']> {
    const { volumes } = this.#parts;
    const users = await volumes.users(signal);
    const hasNew = users.some(({ containerId }) => !this.knows(containerId));
    const local = hasNew ? (await volumes.listLocal(signal)).filter((one) => !bindsLink(one)) : [];
    const devices = new Map(local.map(({ name, options }) => [name, options['device']]));
    const containers = [];
    for (const user of users.filter(({ isCreated }) => !isCreated)) {
      const sources = (user.writableMounts ?? user.mounts).map((one) => devices.get(one) ?? one);
      const directories =
        this.#directories.get(user.containerId) ?? (await this.#directoriesOf(sources));
      containers.push({ ...user, directories });
    }
    return containers;
  }

  /** Leaves out the system's paths: a container that can write to `/` needs no link. */
  async #directoriesOf(sources: readonly string[]): Promise<readonly string[]> {
    const directories = [];
    for (const source of sources.filter((one) => isHostPath(one) && !holdsNoData(one, false)))
      directories.push(await this.#look(source).catch(() => source));
    return directories.filter((one) => one !== undefined);
  }

  /** Undefined for a file. A hung network file system blocks one thread at most. */
  async #look(source: string): Promise<string | undefined> {
    if (this.#isLooking) return source;
    this.#isLooking = true;
    const look = realpath(`${source}/`).finally(() => (this.#isLooking = false));
    return await awaitSignal(unless(['ENOTDIR'], look), AbortSignal.timeout(lookMs));
  }
}

function add(periods: Period[], period: Period): void {
  periods.push(period);
  const same = periods.filter(({ directory }) => directory === period.directory);
  const [first, second] = same;
  if (first && second && same.length > periodsMax.perDirectory) {
    second.fromMs = first.fromMs;
    periods.splice(periods.indexOf(first), 1);
  }
  if (periods.length > periodsMax.all) periods.shift();
}

async function readPeriods(path: string): Promise<Period[]> {
  const text = await unless(unwritable, readFile(path, 'utf8'));
  return listOf(tryParseJson(text ?? ''), 'periods').map((one) => ({
    directory: textOf(one, 'directory'),
    fromMs: numberOf(one, 'fromMs'),
    untilMs: numberOf(one, 'untilMs') || Infinity,
  }));
}
