import { invariant } from '../../common/pure/invariant.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { ConfState } from '../raft/snapshot.ts';
import { type LogCipher, NonceSource } from './wal/cipher.ts';
import { corrupt } from './wal/failure.ts';
import { identityExists, writeIdentity } from './wal/identity-file.ts';
import { WriteAheadLog } from './wal/log.ts';
import { SnapshotFiles, type SnapshotWriter } from './wal/snapshot-file.ts';

export interface StorageOptions {
  /** The member's `raft` directory; created if missing. */
  readonly directory: string;
  readonly clusterId: string;
  /** This member's Raft id: a positive integer of at most 48 bits. */
  readonly memberId: number;
  /**
   * Raft ids of the group's initial voters. A joining member gets them from the cluster. The log
   * records them when it is created.
   */
  readonly voters: readonly number[];
  readonly segmentBytes: number;
  readonly groupBytes: number;
  /** Maximum size of one log entry in bytes. */
  readonly entryBytes: number;
  /** Number of entries kept in the log before a snapshot, for followers that lag slightly. */
  readonly trailingEntries: number;
}

interface StoragePorts {
  readonly disk: Disk;
  readonly entropy: Entropy;
  readonly cipher: LogCipher;
}

/** A chunk of a snapshot, as the main thread sends it. */
export interface SnapshotPiece {
  readonly index: number;
  readonly term: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}

/** A member's persistent state: `wal/`, `snap/` and `identity.json` in its `raft` directory. */
export class Storage {
  readonly log: WriteAheadLog;
  readonly snapshots: SnapshotFiles;
  readonly #trailingEntries: number;
  readonly #directory: string;
  readonly #disk: Disk;
  #writer: SnapshotWriter | undefined;

  private constructor(
    log: WriteAheadLog,
    snapshots: SnapshotFiles,
    place: Pick<StorageOptions, 'trailingEntries' | 'directory'> & { readonly disk: Disk },
  ) {
    this.log = log;
    this.snapshots = snapshots;
    this.#trailingEntries = place.trailingEntries;
    this.#directory = place.directory;
    this.#disk = place.disk;
  }

  /**
   * Opens the member's storage, or creates it. Cleans up what a crash left incomplete.
   * @throws `corrupt` (also if this member had a log that is now missing), `dataRootTooNew`, or
   *   disk errors.
   */
  static async open(options: StorageOptions, ports: StoragePorts): Promise<Storage> {
    const { directory, clusterId, memberId } = options;
    const { disk, cipher } = ports;
    const walDirectory = `${directory}/wal`;
    const snapDirectory = `${directory}/snap`;
    await makeDirectories(options.directory, disk);
    const identity = { clusterId, memberId };
    const isKnown = await identityExists(directory, identity, disk);
    if (isKnown && !(await hasSegments(walDirectory, disk))) {
      throw corrupt('the log of this member is gone', { directory: walDirectory });
    }
    const nonces = new NonceSource(ports.entropy);
    const place = { clusterId, memberId };
    const log = await WriteAheadLog.open(
      { ...options, ...place, directory: walDirectory },
      { disk, cipher, nonces },
    );
    const snapshots = new SnapshotFiles(
      { ...place, directory: snapDirectory },
      { disk, cipher, nonces },
    );
    await snapshots.removeOthers(() => log.marks);
    if (!isKnown) await writeIdentity(directory, identity, disk);
    return new Storage(log, snapshots, { ...options, disk });
  }

  /**
   * Writes the next chunk of a snapshot. After the last chunk it syncs the file, records it in the
   * log, and then deletes older files.
   * @param confState the Raft configuration at the snapshot's index; absent for the initial one.
   * @returns false if the log already references a newer snapshot when the last chunk arrives.
   */
  async saveChunk(piece: SnapshotPiece, confState?: ConfState): Promise<boolean> {
    this.#writer ??= await this.snapshots.begin(piece.index, piece.term);
    const isSame = this.#writer.index === piece.index && this.#writer.term === piece.term;
    invariant(isSame, 'pieces of one snapshot come together');
    const writer = this.#writer;
    await writer.add(piece.data);
    if (!piece.last) return true;
    const file = await writer.finish();
    this.#writer = undefined;
    const mark = confState === undefined ? file : { ...file, confState };
    const isOvertaken = mark.index <= (this.log.mark?.index ?? 0);
    if (!isOvertaken) await this.log.append([{ kind: 'snapshotMark', mark }]);
    writer.release();
    await this.removeOlder();
    return !isOvertaken;
  }

  /**
   * Deletes the log segments and snapshots that the latest snapshot makes obsolete.
   * @throws disk errors.
   */
  async removeOlder(): Promise<void> {
    const { durableMark } = this.log;
    if (durableMark !== undefined)
      await this.log.compact(Math.max(0, durableMark.index - this.#trailingEntries));
    await this.removeUnnamed();
  }

  /** Deletes snapshot files that are not in use and that the log does not reference. */
  async removeUnnamed(): Promise<void> {
    await this.snapshots.removeOthers(() => this.log.marks);
  }

  /** Abandons the snapshot being written, if any, and frees its disk space. */
  async giveUpSnapshot(): Promise<void> {
    await this.#writer?.abandon();
    this.#writer = undefined;
    await this.removeUnnamed();
  }

  /**
   * Closes the log and renames it to `wal.outdated`, so that the next start finds it missing. Its
   * data is not deleted.
   * @throws disk errors.
   */
  async setLogAside(): Promise<void> {
    await this.log.close();
    await this.#disk.removeTree(`${this.#directory}/wal.outdated`);
    await this.#disk.rename(`${this.#directory}/wal`, `${this.#directory}/wal.outdated`);
    await this.#disk.syncDirectory(this.#directory);
  }

  /** Waits for pending appends and closes all files. */
  async close(): Promise<void> {
    await this.#writer?.abandon();
    await this.log.close();
  }
}

async function makeDirectories(directory: string, disk: Disk): Promise<void> {
  await disk.makeDirectory(`${directory}/wal`);
  await disk.makeDirectory(`${directory}/snap`);
  await disk.syncDirectory(directory);
  await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')) || '/');
}

async function hasSegments(directory: string, disk: Disk): Promise<boolean> {
  const entries = await disk.list(directory);
  return entries.some((entry) => entry.name.endsWith('.wal'));
}
