// Generated from proto/backups.proto by `npm run generate`: change that, not this.
import {
  type Assignment,
  type FileData,
  readAssignment,
  readFileData,
  writeAssignment,
  writeFileData,
} from './dispatcher.ts';
import {
  type CheckpointCopy,
  type CheckpointVolume,
  type KeptData,
  type LogReplay,
  type LogState,
  PauseMethod,
  readCheckpointCopy,
  readCheckpointVolume,
  readKeptData,
  readLogReplay,
  readLogState,
  readRepositoryDamage,
  type RepositoryDamage,
  writeCheckpointCopy,
  writeCheckpointVolume,
  writeKeptData,
  writeLogReplay,
  writeLogState,
  writeRepositoryDamage,
} from './objects.ts';
import { type Draft, noEntries, noItems, Reader, Writer } from './wire.ts';

export const BackupPass = {
  /** Both passes, into a local copy if possible. The volume's containers are paused for the second. */
  passPause: 0,
  /** The first pass of the mode `stop`. Its snapshot does not count. */
  passWarm: 1,
  /** The second pass of the mode `stop`. Fails if a container runs on the volume. */
  passStopped: 2,
  /** Stores the output of a command. */
  passCommand: 3,
  /** On the home, before `PASS_STANDBY`: flushes the volume and identifies the repository. It stores no snapshot. */
  passFlush: 330,
  /** On the standby: reads a device snapshot of its copy. It creates no repository. */
  passStandby: 331,
} as const;
export type BackupPass = (typeof BackupPass)[keyof typeof BackupPass];

/** Key of `backupPass` in `BackupPass`; the number itself when this version does not know it. */
export function backupPassName(backupPass: number): string {
  switch (backupPass) {
    case 0:
      return 'passPause';
    case 1:
      return 'passWarm';
    case 2:
      return 'passStopped';
    case 3:
      return 'passCommand';
    case 330:
      return 'passFlush';
    case 331:
      return 'passStandby';
    default:
      return String(backupPass);
  }
}

export type BackupJobJob =
  | { readonly kind: 'check'; readonly value: CheckRepositoryJob }
  | { readonly kind: 'backUp'; readonly value: BackUpVolumeJob }
  | { readonly kind: 'list'; readonly value: ListSnapshotsJob }
  /** Fills a new directory beside the volume. The tasks may run. */
  | { readonly kind: 'stage'; readonly value: RestoreVolumeJob }
  /** Replaces the volume's content with that directory. No container may run on the volume. */
  | { readonly kind: 'swap'; readonly value: RestoreVolumeJob }
  /** Removes that directory after a failed or cancelled restore. */
  | { readonly kind: 'discard'; readonly value: RestoreVolumeJob }
  /** The node sends the file's bytes instead of a `BackupResult`. */
  | { readonly kind: 'dump'; readonly value: DumpSnapshotJob }
  /** The caller sends the file's bytes and ends its direction of the stream. */
  | { readonly kind: 'storeFile'; readonly value: StoreFileJob }
  | { readonly kind: 'storeImage'; readonly value: StoreImageJob }
  /** Like `stage`, from a tar archive that the caller sends. It uses no repository. */
  | { readonly kind: 'importVolume'; readonly value: ImportVolumeJob }
  /** The node sends the frames of `POST /shoal/volumes/export` instead of a `BackupResult`. It uses no repository. */
  | { readonly kind: 'exportVolume'; readonly value: ExportVolumeJob }
  | { readonly kind: 'inspect'; readonly value: InspectRepositoryJob }
  | { readonly kind: 'readData'; readonly value: ReadDataJob }
  | { readonly kind: 'testRestore'; readonly value: TestRestoreJob }
  | { readonly kind: 'housekeeping'; readonly value: HousekeepingJob }
  | { readonly kind: 'loadImage'; readonly value: LoadImageJob }
  | { readonly kind: 'loadDump'; readonly value: LoadDumpJob }
  /** These two use no repository. */
  | { readonly kind: 'checkpoint'; readonly value: CheckpointJob }
  | { readonly kind: 'removeCheckpoint'; readonly value: CheckpointCopy }
  /** Like `checkpoint`, but the caller closes the stream after the first pass. */
  | { readonly kind: 'prepareCheckpoint'; readonly value: CheckpointJob }
  | { readonly kind: 'estimateCheckpoint'; readonly value: CheckpointJob }
  | { readonly kind: 'listFiles'; readonly value: SnapshotPathJob }
  /** The node responds as to `export_volume`. */
  | { readonly kind: 'exportSnapshot'; readonly value: SnapshotPathJob }
  /** The repository of these two is the volume's. */
  | { readonly kind: 'shipLog'; readonly value: ShipLogJob }
  | { readonly kind: 'readLog'; readonly value: ReadLogJob }
  /** Changes nothing, and refuses as `swap` would, or for a device as `stage` would. */
  | { readonly kind: 'checkSwap'; readonly value: RestoreVolumeJob }
  /** The caller sends a `PostgresUpgrade`. The first changes nothing, and the second is a `stage` that needs the tasks stopped. */
  | { readonly kind: 'checkUpgrade'; readonly value: RestoreVolumeJob }
  | { readonly kind: 'stageUpgrade'; readonly value: RestoreVolumeJob };

export interface BackupJob {
  /** The node uses it for this job and stores nothing of it. */
  readonly repository: ResticRepository | undefined;
  readonly job: BackupJobJob | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupJob of `fields`, with defaults for the rest. */
export function newBackupJob(fields: Partial<BackupJob> = {}): BackupJob {
  const value: BackupJob = {
    repository: fields.repository,
    job: fields.job,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupJob(value: BackupJob): Uint8Array {
  const writer = new Writer();
  writeBackupJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupJob(bytes: Uint8Array): BackupJob {
  return readBackupJob(new Reader(bytes, 'BackupJob'));
}

export function writeBackupJob(writer: Writer, value: BackupJob): void {
  if (value.repository !== undefined) {
    const mark = writer.begin(10);
    writeResticRepository(writer, value.repository);
    writer.finish(mark);
  }
  switch (value.job?.kind) {
    case 'check': {
      const mark = writer.begin(18);
      writeCheckRepositoryJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'backUp': {
      const mark = writer.begin(26);
      writeBackUpVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'list': {
      const mark = writer.begin(34);
      writeListSnapshotsJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'stage': {
      const mark = writer.begin(50);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'swap': {
      const mark = writer.begin(58);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'discard': {
      const mark = writer.begin(66);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'dump': {
      const mark = writer.begin(74);
      writeDumpSnapshotJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'storeFile': {
      const mark = writer.begin(82);
      writeStoreFileJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'storeImage': {
      const mark = writer.begin(90);
      writeStoreImageJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'importVolume': {
      const mark = writer.begin(1282);
      writeImportVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'exportVolume': {
      const mark = writer.begin(1290);
      writeExportVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'inspect': {
      const mark = writer.begin(1362);
      writeInspectRepositoryJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'readData': {
      const mark = writer.begin(1370);
      writeReadDataJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'testRestore': {
      const mark = writer.begin(1378);
      writeTestRestoreJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'housekeeping': {
      const mark = writer.begin(1442);
      writeHousekeepingJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'loadImage': {
      const mark = writer.begin(1762);
      writeLoadImageJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'loadDump': {
      const mark = writer.begin(1770);
      writeLoadDumpJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'checkpoint': {
      const mark = writer.begin(6402);
      writeCheckpointJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'removeCheckpoint': {
      const mark = writer.begin(6410);
      writeCheckpointCopy(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'prepareCheckpoint': {
      const mark = writer.begin(6418);
      writeCheckpointJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'estimateCheckpoint': {
      const mark = writer.begin(6426);
      writeCheckpointJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'listFiles': {
      const mark = writer.begin(6722);
      writeSnapshotPathJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'exportSnapshot': {
      const mark = writer.begin(6730);
      writeSnapshotPathJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'shipLog': {
      const mark = writer.begin(7602);
      writeShipLogJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'readLog': {
      const mark = writer.begin(7610);
      writeReadLogJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'checkSwap': {
      const mark = writer.begin(7682);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'checkUpgrade': {
      const mark = writer.begin(7762);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case 'stageUpgrade': {
      const mark = writer.begin(7770);
      writeRestoreVolumeJob(writer, value.job.value);
      writer.finish(mark);
      break;
    }
    case undefined:
      break;
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupJobFields: readonly number[] = [1, 2, 3, 4, 6, 7, 8, 9, 10, 11, 160, 161, 170, 171, 172, 180, 220, 221, 800, 801, 802, 803, 840, 841, 950, 951, 960, 970, 971];

export function readBackupJob(reader: Reader): BackupJob {
  const value: Draft<BackupJob> = {
    repository: undefined,
    job: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('repository');
        value.repository = readResticRepository(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('check');
        value.job = { kind: 'check', value: readCheckRepositoryJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('backUp');
        value.job = { kind: 'backUp', value: readBackUpVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('list');
        value.job = { kind: 'list', value: readListSnapshotsJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('stage');
        value.job = { kind: 'stage', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('swap');
        value.job = { kind: 'swap', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('discard');
        value.job = { kind: 'discard', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('dump');
        value.job = { kind: 'dump', value: readDumpSnapshotJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('storeFile');
        value.job = { kind: 'storeFile', value: readStoreFileJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 90: {
        const outerEnd = reader.enter('storeImage');
        value.job = { kind: 'storeImage', value: readStoreImageJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1282: {
        const outerEnd = reader.enter('importVolume');
        value.job = { kind: 'importVolume', value: readImportVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1290: {
        const outerEnd = reader.enter('exportVolume');
        value.job = { kind: 'exportVolume', value: readExportVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1362: {
        const outerEnd = reader.enter('inspect');
        value.job = { kind: 'inspect', value: readInspectRepositoryJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1370: {
        const outerEnd = reader.enter('readData');
        value.job = { kind: 'readData', value: readReadDataJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1378: {
        const outerEnd = reader.enter('testRestore');
        value.job = { kind: 'testRestore', value: readTestRestoreJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1442: {
        const outerEnd = reader.enter('housekeeping');
        value.job = { kind: 'housekeeping', value: readHousekeepingJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1762: {
        const outerEnd = reader.enter('loadImage');
        value.job = { kind: 'loadImage', value: readLoadImageJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 1770: {
        const outerEnd = reader.enter('loadDump');
        value.job = { kind: 'loadDump', value: readLoadDumpJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6402: {
        const outerEnd = reader.enter('checkpoint');
        value.job = { kind: 'checkpoint', value: readCheckpointJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6410: {
        const outerEnd = reader.enter('removeCheckpoint');
        value.job = { kind: 'removeCheckpoint', value: readCheckpointCopy(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6418: {
        const outerEnd = reader.enter('prepareCheckpoint');
        value.job = { kind: 'prepareCheckpoint', value: readCheckpointJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6426: {
        const outerEnd = reader.enter('estimateCheckpoint');
        value.job = { kind: 'estimateCheckpoint', value: readCheckpointJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6722: {
        const outerEnd = reader.enter('listFiles');
        value.job = { kind: 'listFiles', value: readSnapshotPathJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 6730: {
        const outerEnd = reader.enter('exportSnapshot');
        value.job = { kind: 'exportSnapshot', value: readSnapshotPathJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7602: {
        const outerEnd = reader.enter('shipLog');
        value.job = { kind: 'shipLog', value: readShipLogJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7610: {
        const outerEnd = reader.enter('readLog');
        value.job = { kind: 'readLog', value: readReadLogJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7682: {
        const outerEnd = reader.enter('checkSwap');
        value.job = { kind: 'checkSwap', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7762: {
        const outerEnd = reader.enter('checkUpgrade');
        value.job = { kind: 'checkUpgrade', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      case 7770: {
        const outerEnd = reader.enter('stageUpgrade');
        value.job = { kind: 'stageUpgrade', value: readRestoreVolumeJob(reader) };
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ResticRepository {
  /** What restic takes as `--repo`. It may contain credentials. The parent of a directory must exist. */
  readonly location: string;
  readonly password: string;
  /** The storage's credentials and settings, such as `AWS_ACCESS_KEY_ID`. */
  readonly environment: ReadonlyMap<string, string>;
  /** A new repository gets format 1, which has no compression, so that restic before 0.14 can open it. */
  readonly createsOldFormat: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ResticRepository of `fields`, with defaults for the rest. */
export function newResticRepository(fields: Partial<ResticRepository> = {}): ResticRepository {
  const value: ResticRepository = {
    location: fields.location ?? '',
    password: fields.password ?? '',
    environment: fields.environment ?? noEntries,
    createsOldFormat: fields.createsOldFormat ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeResticRepository(value: ResticRepository): Uint8Array {
  const writer = new Writer();
  writeResticRepository(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeResticRepository(bytes: Uint8Array): ResticRepository {
  return readResticRepository(new Reader(bytes, 'ResticRepository'));
}

export function writeResticRepository(writer: Writer, value: ResticRepository): void {
  if (value.location !== '') writer.string(10, value.location);
  if (value.password !== '') writer.string(18, value.password);
  writer.stringMap(26, value.environment);
  if (value.createsOldFormat) writer.bool(32, value.createsOldFormat);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const resticRepositoryFields: readonly number[] = [1, 2, 3, 4];

export function readResticRepository(reader: Reader): ResticRepository {
  const value: Draft<ResticRepository> = {
    location: '',
    password: '',
    environment: noEntries,
    createsOldFormat: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.location = reader.string('location');
        break;
      case 18:
        value.password = reader.string('password');
        break;
      case 26:
        value.environment = reader.stringEntry('environment', value.environment);
        break;
      case 32:
        value.createsOldFormat = reader.bool('createsOldFormat');
        break;
      default:
        unknown = reader.skip(tag, resticRepositoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Fails unless the storage responds and the password opens the repository, if there is one. */
export interface CheckRepositoryJob {
  /** Creates a missing repository, which also proves that the storage is writable. */
  readonly create: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckRepositoryJob of `fields`, with defaults for the rest. */
export function newCheckRepositoryJob(fields: Partial<CheckRepositoryJob> = {}): CheckRepositoryJob {
  const value: CheckRepositoryJob = {
    create: fields.create ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckRepositoryJob(value: CheckRepositoryJob): Uint8Array {
  const writer = new Writer();
  writeCheckRepositoryJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckRepositoryJob(bytes: Uint8Array): CheckRepositoryJob {
  return readCheckRepositoryJob(new Reader(bytes, 'CheckRepositoryJob'));
}

export function writeCheckRepositoryJob(writer: Writer, value: CheckRepositoryJob): void {
  if (value.create) writer.bool(8, value.create);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkRepositoryJobFields: readonly number[] = [1];

export function readCheckRepositoryJob(reader: Reader): CheckRepositoryJob {
  const value: Draft<CheckRepositoryJob> = {
    create: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.create = reader.bool('create');
        break;
      default:
        unknown = reader.skip(tag, checkRepositoryJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Creates the repository if there is none. */
export interface BackUpVolumeJob {
  /** The volume's name, or a host path. */
  readonly name: string;
  /** Of the home. The node refuses if its copy is not that home. */
  readonly lineage: string;
  readonly generation: number;
  readonly pass: BackupPass;
  /** For `PASS_STOPPED`: `BackupResult.warm_snapshot_id` of the first pass. Without it the pass takes longer. */
  readonly warmSnapshotId: string;
  /** For `PASS_COMMAND`: the running task, and the text that `sh -c` runs in it. */
  readonly taskId: string;
  readonly command: string;
  /** Becomes a tag of the snapshot, by which `HousekeepingJob` selects. */
  readonly series: string;
  /** See `VolumeHome.had_data`. */
  readonly hadData: boolean;
  /** Reads every file, because the previous snapshot may lack data. */
  readonly withoutParent: boolean;
  /** A user has asked for the backup, and no scheduled one is due. */
  readonly isManual: boolean;
  /** For `PASS_STANDBY`. */
  readonly standby: StandbySource | undefined;
  /** As in `BackupSnapshot`. */
  readonly set: string;
  readonly partners: readonly string[];
  /**
   * For `PASS_PAUSE`: other jobs share the pause. The node sends one byte and waits for the caller at the same three points as in
   * `CheckpointJob`. The first answer is the text `ROUND SIZE`: `SIZE` jobs of the set get it on this node, and pause together.
   */
  readonly sharesPause: boolean;
  /** `PASS_PAUSE` and `PASS_FLUSH` may end with `BackupResult.stop_reason`. */
  readonly mayStop: boolean;
  /** The node's own copy of a per-node or device volume, which is no home. `PASS_STOPPED` waits until its containers have ended. */
  readonly ofCopy: boolean;
  readonly base: LogBase | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackUpVolumeJob of `fields`, with defaults for the rest. */
export function newBackUpVolumeJob(fields: Partial<BackUpVolumeJob> = {}): BackUpVolumeJob {
  const value: BackUpVolumeJob = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    pass: fields.pass ?? BackupPass.passPause,
    warmSnapshotId: fields.warmSnapshotId ?? '',
    taskId: fields.taskId ?? '',
    command: fields.command ?? '',
    series: fields.series ?? '',
    hadData: fields.hadData ?? false,
    withoutParent: fields.withoutParent ?? false,
    isManual: fields.isManual ?? false,
    standby: fields.standby,
    set: fields.set ?? '',
    partners: fields.partners ?? noItems,
    sharesPause: fields.sharesPause ?? false,
    mayStop: fields.mayStop ?? false,
    ofCopy: fields.ofCopy ?? false,
    base: fields.base,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackUpVolumeJob(value: BackUpVolumeJob): Uint8Array {
  const writer = new Writer();
  writeBackUpVolumeJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackUpVolumeJob(bytes: Uint8Array): BackUpVolumeJob {
  return readBackUpVolumeJob(new Reader(bytes, 'BackUpVolumeJob'));
}

export function writeBackUpVolumeJob(writer: Writer, value: BackUpVolumeJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'BackUpVolumeJob.generation');
  if (value.pass !== BackupPass.passPause) writer.int32(32, value.pass, 'BackUpVolumeJob.pass');
  if (value.warmSnapshotId !== '') writer.string(42, value.warmSnapshotId);
  if (value.taskId !== '') writer.string(50, value.taskId);
  if (value.command !== '') writer.string(58, value.command);
  if (value.series !== '') writer.string(66, value.series);
  if (value.hadData) writer.bool(1120, value.hadData);
  if (value.withoutParent) writer.bool(1360, value.withoutParent);
  if (value.isManual) writer.bool(1440, value.isManual);
  if (value.standby !== undefined) {
    const mark = writer.begin(2642);
    writeStandbySource(writer, value.standby);
    writer.finish(mark);
  }
  if (value.set !== '') writer.string(7122, value.set);
  for (const item of value.partners) writer.string(7130, item);
  if (value.sharesPause) writer.bool(7136, value.sharesPause);
  if (value.mayStop) writer.bool(7280, value.mayStop);
  if (value.ofCopy) writer.bool(7440, value.ofCopy);
  if (value.base !== undefined) {
    const mark = writer.begin(7602);
    writeLogBase(writer, value.base);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backUpVolumeJobFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 140, 170, 180, 330, 890, 891, 892, 910, 930, 950];

export function readBackUpVolumeJob(reader: Reader): BackUpVolumeJob {
  const value: Draft<BackUpVolumeJob> = {
    name: '',
    lineage: '',
    generation: 0,
    pass: BackupPass.passPause,
    warmSnapshotId: '',
    taskId: '',
    command: '',
    series: '',
    hadData: false,
    withoutParent: false,
    isManual: false,
    standby: undefined,
    set: '',
    partners: noItems,
    sharesPause: false,
    mayStop: false,
    ofCopy: false,
    base: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.lineage = reader.string('lineage');
        break;
      case 24:
        value.generation = reader.uint64('generation');
        break;
      case 32:
        value.pass = reader.int32('pass') as BackupPass;
        break;
      case 42:
        value.warmSnapshotId = reader.string('warmSnapshotId');
        break;
      case 50:
        value.taskId = reader.string('taskId');
        break;
      case 58:
        value.command = reader.string('command');
        break;
      case 66:
        value.series = reader.string('series');
        break;
      case 1120:
        value.hadData = reader.bool('hadData');
        break;
      case 1360:
        value.withoutParent = reader.bool('withoutParent');
        break;
      case 1440:
        value.isManual = reader.bool('isManual');
        break;
      case 2642: {
        const outerEnd = reader.enter('standby');
        value.standby = readStandbySource(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7122:
        value.set = reader.string('set');
        break;
      case 7130:
        value.partners = reader.added('partners', value.partners, reader.string('partners'));
        break;
      case 7136:
        value.sharesPause = reader.bool('sharesPause');
        break;
      case 7280:
        value.mayStop = reader.bool('mayStop');
        break;
      case 7440:
        value.ofCopy = reader.bool('ofCopy');
        break;
      case 7602: {
        const outerEnd = reader.enter('base');
        value.base = readLogBase(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backUpVolumeJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StandbySource {
  readonly copyId: string;
  /** As the home sees it. The job fails if the standby finds another repository at the location. */
  readonly repositoryId: string;
  /** The `batch_size` jobs with this id take their device snapshots at one instant. */
  readonly batchId: string;
  readonly batchSize: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StandbySource of `fields`, with defaults for the rest. */
export function newStandbySource(fields: Partial<StandbySource> = {}): StandbySource {
  const value: StandbySource = {
    copyId: fields.copyId ?? '',
    repositoryId: fields.repositoryId ?? '',
    batchId: fields.batchId ?? '',
    batchSize: fields.batchSize ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStandbySource(value: StandbySource): Uint8Array {
  const writer = new Writer();
  writeStandbySource(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStandbySource(bytes: Uint8Array): StandbySource {
  return readStandbySource(new Reader(bytes, 'StandbySource'));
}

export function writeStandbySource(writer: Writer, value: StandbySource): void {
  if (value.copyId !== '') writer.string(10, value.copyId);
  if (value.repositoryId !== '') writer.string(18, value.repositoryId);
  if (value.batchId !== '') writer.string(26, value.batchId);
  if (value.batchSize !== 0) writer.uint32(32, value.batchSize, 'StandbySource.batchSize');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const standbySourceFields: readonly number[] = [1, 2, 3, 4];

export function readStandbySource(reader: Reader): StandbySource {
  const value: Draft<StandbySource> = {
    copyId: '',
    repositoryId: '',
    batchId: '',
    batchSize: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.copyId = reader.string('copyId');
        break;
      case 18:
        value.repositoryId = reader.string('repositoryId');
        break;
      case 26:
        value.batchId = reader.string('batchId');
        break;
      case 32:
        value.batchSize = reader.uint32('batchSize');
        break;
      default:
        unknown = reader.skip(tag, standbySourceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Checks the repository's structure. Takes lost and corrupt files out of the index, so that the next backup uploads their data again. */
export interface InspectRepositoryJob {
  /** As in `HousekeepingJob`. */
  readonly name: string;
  /** Snapshots that should exist. */
  readonly expected: readonly string[];
  /** What earlier jobs have found. The node examines its corrupt files again, and changes nothing on append-only storage. */
  readonly known: RepositoryDamage | undefined;
  /** Snapshots to remove if they are still damaged, as in `RepositoryDamage`. */
  readonly remove: readonly string[];
  /** See `Inspection.later`. */
  readonly sinceMs: number;
  /**
   * Set if the repository holds a database's log. `expected` are then snapshots of this repository, the volume's. They are
   * `missing` if a span of their chain is, and `incomplete` if the chain of the newest is broken in any way.
   */
  readonly bases: ResticRepository | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A InspectRepositoryJob of `fields`, with defaults for the rest. */
export function newInspectRepositoryJob(fields: Partial<InspectRepositoryJob> = {}): InspectRepositoryJob {
  const value: InspectRepositoryJob = {
    name: fields.name ?? '',
    expected: fields.expected ?? noItems,
    known: fields.known,
    remove: fields.remove ?? noItems,
    sinceMs: fields.sinceMs ?? 0,
    bases: fields.bases,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInspectRepositoryJob(value: InspectRepositoryJob): Uint8Array {
  const writer = new Writer();
  writeInspectRepositoryJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInspectRepositoryJob(bytes: Uint8Array): InspectRepositoryJob {
  return readInspectRepositoryJob(new Reader(bytes, 'InspectRepositoryJob'));
}

export function writeInspectRepositoryJob(writer: Writer, value: InspectRepositoryJob): void {
  if (value.name !== '') writer.string(10, value.name);
  for (const item of value.expected) writer.string(18, item);
  if (value.known !== undefined) {
    const mark = writer.begin(26);
    writeRepositoryDamage(writer, value.known);
    writer.finish(mark);
  }
  for (const item of value.remove) writer.string(34, item);
  if (value.sinceMs !== 0) writer.uint64(40, value.sinceMs, 'InspectRepositoryJob.sinceMs');
  if (value.bases !== undefined) {
    const mark = writer.begin(522);
    writeResticRepository(writer, value.bases);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inspectRepositoryJobFields: readonly number[] = [1, 2, 3, 4, 5, 65];

export function readInspectRepositoryJob(reader: Reader): InspectRepositoryJob {
  const value: Draft<InspectRepositoryJob> = {
    name: '',
    expected: noItems,
    known: undefined,
    remove: noItems,
    sinceMs: 0,
    bases: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.expected = reader.added('expected', value.expected, reader.string('expected'));
        break;
      case 26: {
        const outerEnd = reader.enter('known');
        value.known = readRepositoryDamage(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.remove = reader.added('remove', value.remove, reader.string('remove'));
        break;
      case 40:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 522: {
        const outerEnd = reader.enter('bases');
        value.bases = readResticRepository(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, inspectRepositoryJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Reads one of `parts` parts of the stored data. It takes no lock, so other jobs run beside it. */
export interface ReadDataJob {
  /** Starts at 1. */
  readonly part: number;
  readonly parts: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadDataJob of `fields`, with defaults for the rest. */
export function newReadDataJob(fields: Partial<ReadDataJob> = {}): ReadDataJob {
  const value: ReadDataJob = {
    part: fields.part ?? 0,
    parts: fields.parts ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadDataJob(value: ReadDataJob): Uint8Array {
  const writer = new Writer();
  writeReadDataJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadDataJob(bytes: Uint8Array): ReadDataJob {
  return readReadDataJob(new Reader(bytes, 'ReadDataJob'));
}

export function writeReadDataJob(writer: Writer, value: ReadDataJob): void {
  if (value.part !== 0) writer.uint32(8, value.part, 'ReadDataJob.part');
  if (value.parts !== 0) writer.uint32(16, value.parts, 'ReadDataJob.parts');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readDataJobFields: readonly number[] = [1, 2];

export function readReadDataJob(reader: Reader): ReadDataJob {
  const value: Draft<ReadDataJob> = {
    part: 0,
    parts: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.part = reader.uint32('part');
        break;
      case 16:
        value.parts = reader.uint32('parts');
        break;
      default:
        unknown = reader.skip(tag, readDataJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Restores a snapshot into scratch space, and compares the files with its hashes and with the node's copy. */
export interface TestRestoreJob {
  /** The volume or host path. Empty if the node is not its home. */
  readonly name: string;
  readonly snapshot: string;
  readonly replay: ReplayJob | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TestRestoreJob of `fields`, with defaults for the rest. */
export function newTestRestoreJob(fields: Partial<TestRestoreJob> = {}): TestRestoreJob {
  const value: TestRestoreJob = {
    name: fields.name ?? '',
    snapshot: fields.snapshot ?? '',
    replay: fields.replay,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTestRestoreJob(value: TestRestoreJob): Uint8Array {
  const writer = new Writer();
  writeTestRestoreJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTestRestoreJob(bytes: Uint8Array): TestRestoreJob {
  return readTestRestoreJob(new Reader(bytes, 'TestRestoreJob'));
}

export function writeTestRestoreJob(writer: Writer, value: TestRestoreJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.snapshot !== '') writer.string(18, value.snapshot);
  if (value.replay !== undefined) {
    const mark = writer.begin(7802);
    writeReplayJob(writer, value.replay);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const testRestoreJobFields: readonly number[] = [1, 2, 975];

export function readTestRestoreJob(reader: Reader): TestRestoreJob {
  const value: Draft<TestRestoreJob> = {
    name: '',
    snapshot: '',
    replay: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.snapshot = reader.string('snapshot');
        break;
      case 7802: {
        const outerEnd = reader.enter('replay');
        value.replay = readReplayJob(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, testRestoreJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Inspection {
  /** Empty if there is no repository. */
  readonly repositoryId: string;
  /** The expected snapshots that do not exist. */
  readonly missing: readonly string[];
  readonly damage: RepositoryDamage | undefined;
  /** The newest snapshot from after `since_ms` that was not expected, such as one from after the backup of a restored state. */
  readonly later: string;
  /** The expected snapshots that lack data. `damage` may list them under a newer id. */
  readonly incomplete: readonly string[];
  /** How many snapshots the job has taken out of the repository because their own files were corrupt. */
  readonly corruptSnapshots: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Inspection of `fields`, with defaults for the rest. */
export function newInspection(fields: Partial<Inspection> = {}): Inspection {
  const value: Inspection = {
    repositoryId: fields.repositoryId ?? '',
    missing: fields.missing ?? noItems,
    damage: fields.damage,
    later: fields.later ?? '',
    incomplete: fields.incomplete ?? noItems,
    corruptSnapshots: fields.corruptSnapshots ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeInspection(value: Inspection): Uint8Array {
  const writer = new Writer();
  writeInspection(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeInspection(bytes: Uint8Array): Inspection {
  return readInspection(new Reader(bytes, 'Inspection'));
}

export function writeInspection(writer: Writer, value: Inspection): void {
  if (value.repositoryId !== '') writer.string(10, value.repositoryId);
  for (const item of value.missing) writer.string(18, item);
  if (value.damage !== undefined) {
    const mark = writer.begin(26);
    writeRepositoryDamage(writer, value.damage);
    writer.finish(mark);
  }
  if (value.later !== '') writer.string(34, value.later);
  for (const item of value.incomplete) writer.string(42, item);
  if (value.corruptSnapshots !== 0) writer.uint32(48, value.corruptSnapshots, 'Inspection.corruptSnapshots');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const inspectionFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readInspection(reader: Reader): Inspection {
  const value: Draft<Inspection> = {
    repositoryId: '',
    missing: noItems,
    damage: undefined,
    later: '',
    incomplete: noItems,
    corruptSnapshots: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.repositoryId = reader.string('repositoryId');
        break;
      case 18:
        value.missing = reader.added('missing', value.missing, reader.string('missing'));
        break;
      case 26: {
        const outerEnd = reader.enter('damage');
        value.damage = readRepositoryDamage(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.later = reader.string('later');
        break;
      case 42:
        value.incomplete = reader.added('incomplete', value.incomplete, reader.string('incomplete'));
        break;
      case 48:
        value.corruptSnapshots = reader.uint32('corruptSnapshots');
        break;
      default:
        unknown = reader.skip(tag, inspectionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Counts the entries in which a volume differs from a snapshot. A directory on only one side counts once. */
export interface TreeDifference {
  readonly changed: number;
  readonly added: number;
  readonly removed: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TreeDifference of `fields`, with defaults for the rest. */
export function newTreeDifference(fields: Partial<TreeDifference> = {}): TreeDifference {
  const value: TreeDifference = {
    changed: fields.changed ?? 0,
    added: fields.added ?? 0,
    removed: fields.removed ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTreeDifference(value: TreeDifference): Uint8Array {
  const writer = new Writer();
  writeTreeDifference(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTreeDifference(bytes: Uint8Array): TreeDifference {
  return readTreeDifference(new Reader(bytes, 'TreeDifference'));
}

export function writeTreeDifference(writer: Writer, value: TreeDifference): void {
  if (value.changed !== 0) writer.uint64(8, value.changed, 'TreeDifference.changed');
  if (value.added !== 0) writer.uint64(16, value.added, 'TreeDifference.added');
  if (value.removed !== 0) writer.uint64(24, value.removed, 'TreeDifference.removed');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const treeDifferenceFields: readonly number[] = [1, 2, 3];

export function readTreeDifference(reader: Reader): TreeDifference {
  const value: Draft<TreeDifference> = {
    changed: 0,
    added: 0,
    removed: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.changed = reader.uint64('changed');
        break;
      case 16:
        value.added = reader.uint64('added');
        break;
      case 24:
        value.removed = reader.uint64('removed');
        break;
      default:
        unknown = reader.skip(tag, treeDifferenceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ListSnapshotsJob {
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ListSnapshotsJob of `fields`, with defaults for the rest. */
export function newListSnapshotsJob(fields: Partial<ListSnapshotsJob> = {}): ListSnapshotsJob {
  const value: ListSnapshotsJob = {};
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeListSnapshotsJob(value: ListSnapshotsJob): Uint8Array {
  const writer = new Writer();
  writeListSnapshotsJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeListSnapshotsJob(bytes: Uint8Array): ListSnapshotsJob {
  return readListSnapshotsJob(new Reader(bytes, 'ListSnapshotsJob'));
}

export function writeListSnapshotsJob(writer: Writer, value: ListSnapshotsJob): void {
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const listSnapshotsJobFields: readonly number[] = [];

export function readListSnapshotsJob(reader: Reader): ListSnapshotsJob {
  const value: Draft<ListSnapshotsJob> = {};
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    unknown = reader.skip(tag, listSnapshotsJobFields, unknown);
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Removes the snapshots that do not count or have expired, and from time to time the data that no snapshot needs. */
export interface HousekeepingJob {
  /** The volume that the repository belongs to, whose other jobs this one waits for. Empty for another repository. */
  readonly name: string;
  /** Without it, no snapshot expires. A policy without a rule is refused. */
  readonly keep: KeepPolicy | undefined;
  /** If set, the snapshots of other series stay and do not count. */
  readonly series: string;
  /** The leader's wall time. No snapshot expires if the node's differs much. */
  readonly nowMs: number;
  /** Snapshots of the series that expire whatever `keep` says. */
  readonly expiredIds: readonly string[];
  /** The last verified snapshot, which stays whatever `keep` says. May be empty. */
  readonly verifiedId: string;
  /** The sets whose snapshots stay whatever `keep` says. */
  readonly keptSets: readonly string[];
  /** If set, the bases that restore this much time stay whatever `keep` says. */
  readonly windowMs: number;
  /** Prefixes of the ids of snapshots whose set is incomplete. They make no other snapshot expire. */
  readonly incompleteIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HousekeepingJob of `fields`, with defaults for the rest. */
export function newHousekeepingJob(fields: Partial<HousekeepingJob> = {}): HousekeepingJob {
  const value: HousekeepingJob = {
    name: fields.name ?? '',
    keep: fields.keep,
    series: fields.series ?? '',
    nowMs: fields.nowMs ?? 0,
    expiredIds: fields.expiredIds ?? noItems,
    verifiedId: fields.verifiedId ?? '',
    keptSets: fields.keptSets ?? noItems,
    windowMs: fields.windowMs ?? 0,
    incompleteIds: fields.incompleteIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHousekeepingJob(value: HousekeepingJob): Uint8Array {
  const writer = new Writer();
  writeHousekeepingJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHousekeepingJob(bytes: Uint8Array): HousekeepingJob {
  return readHousekeepingJob(new Reader(bytes, 'HousekeepingJob'));
}

export function writeHousekeepingJob(writer: Writer, value: HousekeepingJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.keep !== undefined) {
    const mark = writer.begin(18);
    writeKeepPolicy(writer, value.keep);
    writer.finish(mark);
  }
  if (value.series !== '') writer.string(26, value.series);
  if (value.nowMs !== 0) writer.uint64(32, value.nowMs, 'HousekeepingJob.nowMs');
  for (const item of value.expiredIds) writer.string(1762, item);
  if (value.verifiedId !== '') writer.string(2002, value.verifiedId);
  for (const item of value.keptSets) writer.string(7122, item);
  if (value.windowMs !== 0) writer.uint64(7600, value.windowMs, 'HousekeepingJob.windowMs');
  for (const item of value.incompleteIds) writer.string(7690, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const housekeepingJobFields: readonly number[] = [1, 2, 3, 4, 220, 250, 890, 950, 961];

export function readHousekeepingJob(reader: Reader): HousekeepingJob {
  const value: Draft<HousekeepingJob> = {
    name: '',
    keep: undefined,
    series: '',
    nowMs: 0,
    expiredIds: noItems,
    verifiedId: '',
    keptSets: noItems,
    windowMs: 0,
    incompleteIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18: {
        const outerEnd = reader.enter('keep');
        value.keep = readKeepPolicy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26:
        value.series = reader.string('series');
        break;
      case 32:
        value.nowMs = reader.uint64('nowMs');
        break;
      case 1762:
        value.expiredIds = reader.added('expiredIds', value.expiredIds, reader.string('expiredIds'));
        break;
      case 2002:
        value.verifiedId = reader.string('verifiedId');
        break;
      case 7122:
        value.keptSets = reader.added('keptSets', value.keptSets, reader.string('keptSets'));
        break;
      case 7600:
        value.windowMs = reader.uint64('windowMs');
        break;
      case 7690:
        value.incompleteIds = reader.added('incompleteIds', value.incompleteIds, reader.string('incompleteIds'));
        break;
      default:
        unknown = reader.skip(tag, housekeepingJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The counts of restic's `--keep-*` options. 0 leaves a rule out. */
export interface KeepPolicy {
  readonly last: number;
  readonly hourly: number;
  readonly daily: number;
  readonly weekly: number;
  readonly monthly: number;
  readonly yearly: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeepPolicy of `fields`, with defaults for the rest. */
export function newKeepPolicy(fields: Partial<KeepPolicy> = {}): KeepPolicy {
  const value: KeepPolicy = {
    last: fields.last ?? 0,
    hourly: fields.hourly ?? 0,
    daily: fields.daily ?? 0,
    weekly: fields.weekly ?? 0,
    monthly: fields.monthly ?? 0,
    yearly: fields.yearly ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeepPolicy(value: KeepPolicy): Uint8Array {
  const writer = new Writer();
  writeKeepPolicy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeepPolicy(bytes: Uint8Array): KeepPolicy {
  return readKeepPolicy(new Reader(bytes, 'KeepPolicy'));
}

export function writeKeepPolicy(writer: Writer, value: KeepPolicy): void {
  if (value.last !== 0) writer.uint32(8, value.last, 'KeepPolicy.last');
  if (value.hourly !== 0) writer.uint32(16, value.hourly, 'KeepPolicy.hourly');
  if (value.daily !== 0) writer.uint32(24, value.daily, 'KeepPolicy.daily');
  if (value.weekly !== 0) writer.uint32(32, value.weekly, 'KeepPolicy.weekly');
  if (value.monthly !== 0) writer.uint32(40, value.monthly, 'KeepPolicy.monthly');
  if (value.yearly !== 0) writer.uint32(48, value.yearly, 'KeepPolicy.yearly');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keepPolicyFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readKeepPolicy(reader: Reader): KeepPolicy {
  const value: Draft<KeepPolicy> = {
    last: 0,
    hourly: 0,
    daily: 0,
    weekly: 0,
    monthly: 0,
    yearly: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.last = reader.uint32('last');
        break;
      case 16:
        value.hourly = reader.uint32('hourly');
        break;
      case 24:
        value.daily = reader.uint32('daily');
        break;
      case 32:
        value.weekly = reader.uint32('weekly');
        break;
      case 40:
        value.monthly = reader.uint32('monthly');
        break;
      case 48:
        value.yearly = reader.uint32('yearly');
        break;
      default:
        unknown = reader.skip(tag, keepPolicyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Each step can be repeated with the same fields. */
export interface RestoreVolumeJob {
  readonly name: string;
  /** Of the home before the restore. The node refuses if its copy is newer. */
  readonly lineage: string;
  readonly generation: number;
  readonly operationId: string;
  /** A snapshot's id or a unique prefix of it. Empty or `latest` for the newest. */
  readonly snapshot: string;
  /** The node is not the home. It marks its copy as incoming, and refuses if that copy is diverged. */
  readonly recover: boolean;
  /** The engine's labels for a volume that the node has to create. */
  readonly labels: ReadonlyMap<string, string>;
  /** The swap fails if the volume has data. */
  readonly onlyEmpty: boolean;
  /** Stages this `ReplacedContent` of the volume instead of a snapshot, and uses no repository. */
  readonly replacedId: string;
  /** Only 0.7.0 sends it, before a `LoadDumpJob`. The node ignores it, and so refuses the dump. */
  readonly asEmpty: boolean;
  /** If set, the node refuses unless it has mounted this pair. */
  readonly pairId: string;
  /** Stages a copy of this checkpoint instead of a snapshot, and uses no repository. */
  readonly checkpointId: string;
  /** The volume whose checkpoint or replaced content is copied, if it is not `name`. */
  readonly sourceName: string;
  /** The swap keeps the former content under this id, even if it is empty. */
  readonly keepAs: string;
  /** The disk space that the copy of the checkpoint needs. With 0, the node measures it. */
  readonly sizeBytes: number;
  /** For `stage`: how to load the snapshot if it is a dump. */
  readonly load: DumpLoading | undefined;
  /** Without `load`: why a dump cannot be loaded. */
  readonly loadRefusal: string;
  /** As in `BackUpVolumeJob`. The swap waits until the containers have ended. */
  readonly ofCopy: boolean;
  /** The volume is on a local device, which is restored like a host path. `stage` waits as the swap would, and needs none. */
  readonly isDevice: boolean;
  /** The driver's options for such a volume, if the node has to create it. */
  readonly options: ReadonlyMap<string, string>;
  /** For `stage`. */
  readonly replay: ReplayJob | undefined;
  /** For `stage`, unless it loads a dump or brings back the volume's own replaced content. */
  readonly guard: VersionGuard | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RestoreVolumeJob of `fields`, with defaults for the rest. */
export function newRestoreVolumeJob(fields: Partial<RestoreVolumeJob> = {}): RestoreVolumeJob {
  const value: RestoreVolumeJob = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    operationId: fields.operationId ?? '',
    snapshot: fields.snapshot ?? '',
    recover: fields.recover ?? false,
    labels: fields.labels ?? noEntries,
    onlyEmpty: fields.onlyEmpty ?? false,
    replacedId: fields.replacedId ?? '',
    asEmpty: fields.asEmpty ?? false,
    pairId: fields.pairId ?? '',
    checkpointId: fields.checkpointId ?? '',
    sourceName: fields.sourceName ?? '',
    keepAs: fields.keepAs ?? '',
    sizeBytes: fields.sizeBytes ?? 0,
    load: fields.load,
    loadRefusal: fields.loadRefusal ?? '',
    ofCopy: fields.ofCopy ?? false,
    isDevice: fields.isDevice ?? false,
    options: fields.options ?? noEntries,
    replay: fields.replay,
    guard: fields.guard,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRestoreVolumeJob(value: RestoreVolumeJob): Uint8Array {
  const writer = new Writer();
  writeRestoreVolumeJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRestoreVolumeJob(bytes: Uint8Array): RestoreVolumeJob {
  return readRestoreVolumeJob(new Reader(bytes, 'RestoreVolumeJob'));
}

export function writeRestoreVolumeJob(writer: Writer, value: RestoreVolumeJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'RestoreVolumeJob.generation');
  if (value.operationId !== '') writer.string(34, value.operationId);
  if (value.snapshot !== '') writer.string(42, value.snapshot);
  if (value.recover) writer.bool(48, value.recover);
  writer.stringMap(58, value.labels);
  if (value.onlyEmpty) writer.bool(1280, value.onlyEmpty);
  if (value.replacedId !== '') writer.string(1522, value.replacedId);
  if (value.asEmpty) writer.bool(1760, value.asEmpty);
  if (value.pairId !== '') writer.string(2642, value.pairId);
  if (value.checkpointId !== '') writer.string(6562, value.checkpointId);
  if (value.sourceName !== '') writer.string(6570, value.sourceName);
  if (value.keepAs !== '') writer.string(6578, value.keepAs);
  if (value.sizeBytes !== 0) writer.uint64(6584, value.sizeBytes, 'RestoreVolumeJob.sizeBytes');
  if (value.load !== undefined) {
    const mark = writer.begin(7202);
    writeDumpLoading(writer, value.load);
    writer.finish(mark);
  }
  if (value.loadRefusal !== '') writer.string(7210, value.loadRefusal);
  if (value.ofCopy) writer.bool(7440, value.ofCopy);
  if (value.isDevice) writer.bool(7448, value.isDevice);
  writer.stringMap(7458, value.options);
  if (value.replay !== undefined) {
    const mark = writer.begin(7602);
    writeReplayJob(writer, value.replay);
    writer.finish(mark);
  }
  if (value.guard !== undefined) {
    const mark = writer.begin(7778);
    writeVersionGuard(writer, value.guard);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const restoreVolumeJobFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 160, 190, 220, 330, 820, 821, 822, 823, 900, 901, 930, 931, 932, 950, 972];

export function readRestoreVolumeJob(reader: Reader): RestoreVolumeJob {
  const value: Draft<RestoreVolumeJob> = {
    name: '',
    lineage: '',
    generation: 0,
    operationId: '',
    snapshot: '',
    recover: false,
    labels: noEntries,
    onlyEmpty: false,
    replacedId: '',
    asEmpty: false,
    pairId: '',
    checkpointId: '',
    sourceName: '',
    keepAs: '',
    sizeBytes: 0,
    load: undefined,
    loadRefusal: '',
    ofCopy: false,
    isDevice: false,
    options: noEntries,
    replay: undefined,
    guard: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.lineage = reader.string('lineage');
        break;
      case 24:
        value.generation = reader.uint64('generation');
        break;
      case 34:
        value.operationId = reader.string('operationId');
        break;
      case 42:
        value.snapshot = reader.string('snapshot');
        break;
      case 48:
        value.recover = reader.bool('recover');
        break;
      case 58:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 1280:
        value.onlyEmpty = reader.bool('onlyEmpty');
        break;
      case 1522:
        value.replacedId = reader.string('replacedId');
        break;
      case 1760:
        value.asEmpty = reader.bool('asEmpty');
        break;
      case 2642:
        value.pairId = reader.string('pairId');
        break;
      case 6562:
        value.checkpointId = reader.string('checkpointId');
        break;
      case 6570:
        value.sourceName = reader.string('sourceName');
        break;
      case 6578:
        value.keepAs = reader.string('keepAs');
        break;
      case 6584:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 7202: {
        const outerEnd = reader.enter('load');
        value.load = readDumpLoading(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7210:
        value.loadRefusal = reader.string('loadRefusal');
        break;
      case 7440:
        value.ofCopy = reader.bool('ofCopy');
        break;
      case 7448:
        value.isDevice = reader.bool('isDevice');
        break;
      case 7458:
        value.options = reader.stringEntry('options', value.options);
        break;
      case 7602: {
        const outerEnd = reader.enter('replay');
        value.replay = readReplayJob(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7778: {
        const outerEnd = reader.enter('guard');
        value.guard = readVersionGuard(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, restoreVolumeJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node refuses new content whose PostgreSQL has none of these major versions. */
export interface VersionGuard {
  readonly majors: readonly string[];
  /** Ends the refusal: what the service runs, and how to go on. */
  readonly advice: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VersionGuard of `fields`, with defaults for the rest. */
export function newVersionGuard(fields: Partial<VersionGuard> = {}): VersionGuard {
  const value: VersionGuard = {
    majors: fields.majors ?? noItems,
    advice: fields.advice ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVersionGuard(value: VersionGuard): Uint8Array {
  const writer = new Writer();
  writeVersionGuard(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVersionGuard(bytes: Uint8Array): VersionGuard {
  return readVersionGuard(new Reader(bytes, 'VersionGuard'));
}

export function writeVersionGuard(writer: Writer, value: VersionGuard): void {
  for (const item of value.majors) writer.string(10, item);
  if (value.advice !== '') writer.string(18, value.advice);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const versionGuardFields: readonly number[] = [1, 2];

export function readVersionGuard(reader: Reader): VersionGuard {
  const value: Draft<VersionGuard> = {
    majors: noItems,
    advice: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.majors = reader.added('majors', value.majors, reader.string('majors'));
        break;
      case 18:
        value.advice = reader.string('advice');
        break;
      default:
        unknown = reader.skip(tag, versionGuardFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImportVolumeJob {
  readonly name: string;
  readonly operationId: string;
  /** As in `RestoreVolumeJob`. */
  readonly labels: ReadonlyMap<string, string>;
  readonly onlyEmpty: boolean;
  /** The free space that the node must have. */
  readonly sizeBytes: number;
  /** Keeps devices, extended attributes, and the setuid and setgid bits of files. */
  readonly keepsPrivileges: boolean;
  readonly pairId: string;
  readonly guard: VersionGuard | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImportVolumeJob of `fields`, with defaults for the rest. */
export function newImportVolumeJob(fields: Partial<ImportVolumeJob> = {}): ImportVolumeJob {
  const value: ImportVolumeJob = {
    name: fields.name ?? '',
    operationId: fields.operationId ?? '',
    labels: fields.labels ?? noEntries,
    onlyEmpty: fields.onlyEmpty ?? false,
    sizeBytes: fields.sizeBytes ?? 0,
    keepsPrivileges: fields.keepsPrivileges ?? false,
    pairId: fields.pairId ?? '',
    guard: fields.guard,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImportVolumeJob(value: ImportVolumeJob): Uint8Array {
  const writer = new Writer();
  writeImportVolumeJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImportVolumeJob(bytes: Uint8Array): ImportVolumeJob {
  return readImportVolumeJob(new Reader(bytes, 'ImportVolumeJob'));
}

export function writeImportVolumeJob(writer: Writer, value: ImportVolumeJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.operationId !== '') writer.string(18, value.operationId);
  writer.stringMap(26, value.labels);
  if (value.onlyEmpty) writer.bool(32, value.onlyEmpty);
  if (value.sizeBytes !== 0) writer.uint64(40, value.sizeBytes, 'ImportVolumeJob.sizeBytes');
  if (value.keepsPrivileges) writer.bool(48, value.keepsPrivileges);
  if (value.pairId !== '') writer.string(2642, value.pairId);
  if (value.guard !== undefined) {
    const mark = writer.begin(7778);
    writeVersionGuard(writer, value.guard);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const importVolumeJobFields: readonly number[] = [1, 2, 3, 4, 5, 6, 330, 972];

export function readImportVolumeJob(reader: Reader): ImportVolumeJob {
  const value: Draft<ImportVolumeJob> = {
    name: '',
    operationId: '',
    labels: noEntries,
    onlyEmpty: false,
    sizeBytes: 0,
    keepsPrivileges: false,
    pairId: '',
    guard: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.operationId = reader.string('operationId');
        break;
      case 26:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 32:
        value.onlyEmpty = reader.bool('onlyEmpty');
        break;
      case 40:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 48:
        value.keepsPrivileges = reader.bool('keepsPrivileges');
        break;
      case 2642:
        value.pairId = reader.string('pairId');
        break;
      case 7778: {
        const outerEnd = reader.enter('guard');
        value.guard = readVersionGuard(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, importVolumeJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ExportVolumeJob {
  readonly name: string;
  /** Reads a local copy, for which the volume's containers pause. */
  readonly pauses: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ExportVolumeJob of `fields`, with defaults for the rest. */
export function newExportVolumeJob(fields: Partial<ExportVolumeJob> = {}): ExportVolumeJob {
  const value: ExportVolumeJob = {
    name: fields.name ?? '',
    pauses: fields.pauses ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeExportVolumeJob(value: ExportVolumeJob): Uint8Array {
  const writer = new Writer();
  writeExportVolumeJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeExportVolumeJob(bytes: Uint8Array): ExportVolumeJob {
  return readExportVolumeJob(new Reader(bytes, 'ExportVolumeJob'));
}

export function writeExportVolumeJob(writer: Writer, value: ExportVolumeJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.pauses) writer.bool(6720, value.pauses);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const exportVolumeJobFields: readonly number[] = [1, 840];

export function readExportVolumeJob(reader: Reader): ExportVolumeJob {
  const value: Draft<ExportVolumeJob> = {
    name: '',
    pauses: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 6720:
        value.pauses = reader.bool('pauses');
        break;
      default:
        unknown = reader.skip(tag, exportVolumeJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SnapshotPathJob {
  /** restic's id, in full. The snapshot must hold a volume's files. */
  readonly snapshot: string;
  /** Relative to the volume's top, and empty for all of it. */
  readonly path: string;
  /** For `list_files`: also what the subdirectories hold. */
  readonly isRecursive: boolean;
  /** Reads this checkpoint or replaced content instead of a snapshot, and uses no repository. */
  readonly kept: KeptData | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotPathJob of `fields`, with defaults for the rest. */
export function newSnapshotPathJob(fields: Partial<SnapshotPathJob> = {}): SnapshotPathJob {
  const value: SnapshotPathJob = {
    snapshot: fields.snapshot ?? '',
    path: fields.path ?? '',
    isRecursive: fields.isRecursive ?? false,
    kept: fields.kept,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotPathJob(value: SnapshotPathJob): Uint8Array {
  const writer = new Writer();
  writeSnapshotPathJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotPathJob(bytes: Uint8Array): SnapshotPathJob {
  return readSnapshotPathJob(new Reader(bytes, 'SnapshotPathJob'));
}

export function writeSnapshotPathJob(writer: Writer, value: SnapshotPathJob): void {
  if (value.snapshot !== '') writer.string(10, value.snapshot);
  if (value.path !== '') writer.string(18, value.path);
  if (value.isRecursive) writer.bool(24, value.isRecursive);
  if (value.kept !== undefined) {
    const mark = writer.begin(7362);
    writeKeptData(writer, value.kept);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotPathJobFields: readonly number[] = [1, 2, 3, 920];

export function readSnapshotPathJob(reader: Reader): SnapshotPathJob {
  const value: Draft<SnapshotPathJob> = {
    snapshot: '',
    path: '',
    isRecursive: false,
    kept: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.snapshot = reader.string('snapshot');
        break;
      case 18:
        value.path = reader.string('path');
        break;
      case 24:
        value.isRecursive = reader.bool('isRecursive');
        break;
      case 7362: {
        const outerEnd = reader.enter('kept');
        value.kept = readKeptData(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, snapshotPathJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SnapshotEntry {
  readonly path: string;
  /** restic's word, such as `file`, `dir` or `symlink`. */
  readonly type: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SnapshotEntry of `fields`, with defaults for the rest. */
export function newSnapshotEntry(fields: Partial<SnapshotEntry> = {}): SnapshotEntry {
  const value: SnapshotEntry = {
    path: fields.path ?? '',
    type: fields.type ?? '',
    sizeBytes: fields.sizeBytes ?? 0,
    modifiedMs: fields.modifiedMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSnapshotEntry(value: SnapshotEntry): Uint8Array {
  const writer = new Writer();
  writeSnapshotEntry(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSnapshotEntry(bytes: Uint8Array): SnapshotEntry {
  return readSnapshotEntry(new Reader(bytes, 'SnapshotEntry'));
}

export function writeSnapshotEntry(writer: Writer, value: SnapshotEntry): void {
  if (value.path !== '') writer.string(10, value.path);
  if (value.type !== '') writer.string(18, value.type);
  if (value.sizeBytes !== 0) writer.uint64(24, value.sizeBytes, 'SnapshotEntry.sizeBytes');
  if (value.modifiedMs !== 0) writer.uint64(32, value.modifiedMs, 'SnapshotEntry.modifiedMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const snapshotEntryFields: readonly number[] = [1, 2, 3, 4];

export function readSnapshotEntry(reader: Reader): SnapshotEntry {
  const value: Draft<SnapshotEntry> = {
    path: '',
    type: '',
    sizeBytes: 0,
    modifiedMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.path = reader.string('path');
        break;
      case 18:
        value.type = reader.string('type');
        break;
      case 24:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 32:
        value.modifiedMs = reader.uint64('modifiedMs');
        break;
      default:
        unknown = reader.skip(tag, snapshotEntryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * Copies volumes during one pause. Before its result, the node sends one byte and waits for one from the caller at three points: after the
 * first pass, when it is ready to pause, and when it has paused. It fails if it resumes before the last answer.
 */
export interface CheckpointJob {
  readonly id: string;
  readonly volumes: readonly CheckpointVolume[];
  /** Lifts the limits of an automatic checkpoint. */
  readonly isDemanded: boolean;
  /** As in `Checkpoint`. */
  readonly copyLimitMs: number;
  readonly pauseLimitMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckpointJob of `fields`, with defaults for the rest. */
export function newCheckpointJob(fields: Partial<CheckpointJob> = {}): CheckpointJob {
  const value: CheckpointJob = {
    id: fields.id ?? '',
    volumes: fields.volumes ?? noItems,
    isDemanded: fields.isDemanded ?? false,
    copyLimitMs: fields.copyLimitMs ?? 0,
    pauseLimitMs: fields.pauseLimitMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckpointJob(value: CheckpointJob): Uint8Array {
  const writer = new Writer();
  writeCheckpointJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckpointJob(bytes: Uint8Array): CheckpointJob {
  return readCheckpointJob(new Reader(bytes, 'CheckpointJob'));
}

export function writeCheckpointJob(writer: Writer, value: CheckpointJob): void {
  if (value.id !== '') writer.string(10, value.id);
  for (const item of value.volumes) {
    const mark = writer.begin(18);
    writeCheckpointVolume(writer, item);
    writer.finish(mark);
  }
  if (value.isDemanded) writer.bool(24, value.isDemanded);
  if (value.copyLimitMs !== 0) writer.uint64(160, value.copyLimitMs, 'CheckpointJob.copyLimitMs');
  if (value.pauseLimitMs !== 0) writer.uint64(168, value.pauseLimitMs, 'CheckpointJob.pauseLimitMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkpointJobFields: readonly number[] = [1, 2, 3, 20, 21];

export function readCheckpointJob(reader: Reader): CheckpointJob {
  const value: Draft<CheckpointJob> = {
    id: '',
    volumes: noItems,
    isDemanded: false,
    copyLimitMs: 0,
    pauseLimitMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readCheckpointVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.isDemanded = reader.bool('isDemanded');
        break;
      case 160:
        value.copyLimitMs = reader.uint64('copyLimitMs');
        break;
      case 168:
        value.pauseLimitMs = reader.uint64('pauseLimitMs');
        break;
      default:
        unknown = reader.skip(tag, checkpointJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DumpSnapshotJob {
  /** As in `RestoreVolumeJob`. It must hold a single file. */
  readonly snapshot: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DumpSnapshotJob of `fields`, with defaults for the rest. */
export function newDumpSnapshotJob(fields: Partial<DumpSnapshotJob> = {}): DumpSnapshotJob {
  const value: DumpSnapshotJob = {
    snapshot: fields.snapshot ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDumpSnapshotJob(value: DumpSnapshotJob): Uint8Array {
  const writer = new Writer();
  writeDumpSnapshotJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDumpSnapshotJob(bytes: Uint8Array): DumpSnapshotJob {
  return readDumpSnapshotJob(new Reader(bytes, 'DumpSnapshotJob'));
}

export function writeDumpSnapshotJob(writer: Writer, value: DumpSnapshotJob): void {
  if (value.snapshot !== '') writer.string(10, value.snapshot);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dumpSnapshotJobFields: readonly number[] = [1];

export function readDumpSnapshotJob(reader: Reader): DumpSnapshotJob {
  const value: Draft<DumpSnapshotJob> = {
    snapshot: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.snapshot = reader.string('snapshot');
        break;
      default:
        unknown = reader.skip(tag, dumpSnapshotJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Creates the repository if there is none. */
export interface StoreFileJob {
  readonly fileName: string;
  /** As in `BackUpVolumeJob`. */
  readonly series: string;
  /** Becomes `BackupSnapshot.needs`. */
  readonly needs: string;
  /** The backup is outside the schedule. */
  readonly isManual: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StoreFileJob of `fields`, with defaults for the rest. */
export function newStoreFileJob(fields: Partial<StoreFileJob> = {}): StoreFileJob {
  const value: StoreFileJob = {
    fileName: fields.fileName ?? '',
    series: fields.series ?? '',
    needs: fields.needs ?? '',
    isManual: fields.isManual ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStoreFileJob(value: StoreFileJob): Uint8Array {
  const writer = new Writer();
  writeStoreFileJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStoreFileJob(bytes: Uint8Array): StoreFileJob {
  return readStoreFileJob(new Reader(bytes, 'StoreFileJob'));
}

export function writeStoreFileJob(writer: Writer, value: StoreFileJob): void {
  if (value.fileName !== '') writer.string(10, value.fileName);
  if (value.series !== '') writer.string(18, value.series);
  if (value.needs !== '') writer.string(1762, value.needs);
  if (value.isManual) writer.bool(2000, value.isManual);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const storeFileJobFields: readonly number[] = [1, 2, 220, 250];

export function readStoreFileJob(reader: Reader): StoreFileJob {
  const value: Draft<StoreFileJob> = {
    fileName: '',
    series: '',
    needs: '',
    isManual: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.fileName = reader.string('fileName');
        break;
      case 18:
        value.series = reader.string('series');
        break;
      case 1762:
        value.needs = reader.string('needs');
        break;
      case 2000:
        value.isManual = reader.bool('isManual');
        break;
      default:
        unknown = reader.skip(tag, storeFileJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Stores the archive of a pushed image that the node holds, unless the repository has it. Creates the repository if there is none. */
export interface StoreImageJob {
  readonly imageId: string;
  /** The name under which it was pushed. It becomes a tag of the snapshot. */
  readonly reference: string;
  /** As in `BackUpVolumeJob`. */
  readonly series: string;
  /** Stores it although the repository has it, because that copy may be damaged. */
  readonly again: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StoreImageJob of `fields`, with defaults for the rest. */
export function newStoreImageJob(fields: Partial<StoreImageJob> = {}): StoreImageJob {
  const value: StoreImageJob = {
    imageId: fields.imageId ?? '',
    reference: fields.reference ?? '',
    series: fields.series ?? '',
    again: fields.again ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStoreImageJob(value: StoreImageJob): Uint8Array {
  const writer = new Writer();
  writeStoreImageJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStoreImageJob(bytes: Uint8Array): StoreImageJob {
  return readStoreImageJob(new Reader(bytes, 'StoreImageJob'));
}

export function writeStoreImageJob(writer: Writer, value: StoreImageJob): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.reference !== '') writer.string(18, value.reference);
  if (value.series !== '') writer.string(1762, value.series);
  if (value.again) writer.bool(1768, value.again);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const storeImageJobFields: readonly number[] = [1, 2, 220, 221];

export function readStoreImageJob(reader: Reader): StoreImageJob {
  const value: Draft<StoreImageJob> = {
    imageId: '',
    reference: '',
    series: '',
    again: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      case 18:
        value.reference = reader.string('reference');
        break;
      case 1762:
        value.series = reader.string('series');
        break;
      case 1768:
        value.again = reader.bool('again');
        break;
      default:
        unknown = reader.skip(tag, storeImageJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Gives the node its copy of a pushed image from a snapshot of `StoreImageJob`, unless it has one. Fails if the snapshot holds another image. */
export interface LoadImageJob {
  readonly imageId: string;
  /** restic's id, in full. */
  readonly snapshot: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LoadImageJob of `fields`, with defaults for the rest. */
export function newLoadImageJob(fields: Partial<LoadImageJob> = {}): LoadImageJob {
  const value: LoadImageJob = {
    imageId: fields.imageId ?? '',
    snapshot: fields.snapshot ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLoadImageJob(value: LoadImageJob): Uint8Array {
  const writer = new Writer();
  writeLoadImageJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLoadImageJob(bytes: Uint8Array): LoadImageJob {
  return readLoadImageJob(new Reader(bytes, 'LoadImageJob'));
}

export function writeLoadImageJob(writer: Writer, value: LoadImageJob): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.snapshot !== '') writer.string(18, value.snapshot);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const loadImageJobFields: readonly number[] = [1, 2];

export function readLoadImageJob(reader: Reader): LoadImageJob {
  const value: Draft<LoadImageJob> = {
    imageId: '',
    snapshot: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      case 18:
        value.snapshot = reader.string('snapshot');
        break;
      default:
        unknown = reader.skip(tag, loadImageJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Only 0.7.0 sends it, and the node refuses it. */
export interface LoadDumpJob {
  readonly snapshot: string;
  readonly taskId: string;
  readonly command: string;
  readonly delayMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LoadDumpJob of `fields`, with defaults for the rest. */
export function newLoadDumpJob(fields: Partial<LoadDumpJob> = {}): LoadDumpJob {
  const value: LoadDumpJob = {
    snapshot: fields.snapshot ?? '',
    taskId: fields.taskId ?? '',
    command: fields.command ?? '',
    delayMs: fields.delayMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLoadDumpJob(value: LoadDumpJob): Uint8Array {
  const writer = new Writer();
  writeLoadDumpJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLoadDumpJob(bytes: Uint8Array): LoadDumpJob {
  return readLoadDumpJob(new Reader(bytes, 'LoadDumpJob'));
}

export function writeLoadDumpJob(writer: Writer, value: LoadDumpJob): void {
  if (value.snapshot !== '') writer.string(10, value.snapshot);
  if (value.taskId !== '') writer.string(18, value.taskId);
  if (value.command !== '') writer.string(26, value.command);
  if (value.delayMs !== 0) writer.uint32(32, value.delayMs, 'LoadDumpJob.delayMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const loadDumpJobFields: readonly number[] = [1, 2, 3, 4];

export function readLoadDumpJob(reader: Reader): LoadDumpJob {
  const value: Draft<LoadDumpJob> = {
    snapshot: '',
    taskId: '',
    command: '',
    delayMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.snapshot = reader.string('snapshot');
        break;
      case 18:
        value.taskId = reader.string('taskId');
        break;
      case 26:
        value.command = reader.string('command');
        break;
      case 32:
        value.delayMs = reader.uint32('delayMs');
        break;
      default:
        unknown = reader.skip(tag, loadDumpJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node starts the service's image on empty directories, and runs `sh -c command` in it with the dump as its input. */
export interface DumpLoading {
  /** It may be too large for a request, so the caller sends it as the stream's bytes instead. */
  readonly service: OfflineService | undefined;
  readonly command: string;
  /** The names of the volumes to fill, by their path in the container. */
  readonly paths: ReadonlyMap<string, string>;
  /** The other volumes of `paths`, which the same job stages. */
  readonly companions: readonly CompanionVolume[];
  /** The dump is that of `pg_dumpall`. */
  readonly hasAllRoles: boolean;
  readonly skipsInitScripts: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DumpLoading of `fields`, with defaults for the rest. */
export function newDumpLoading(fields: Partial<DumpLoading> = {}): DumpLoading {
  const value: DumpLoading = {
    service: fields.service,
    command: fields.command ?? '',
    paths: fields.paths ?? noEntries,
    companions: fields.companions ?? noItems,
    hasAllRoles: fields.hasAllRoles ?? false,
    skipsInitScripts: fields.skipsInitScripts ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDumpLoading(value: DumpLoading): Uint8Array {
  const writer = new Writer();
  writeDumpLoading(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDumpLoading(bytes: Uint8Array): DumpLoading {
  return readDumpLoading(new Reader(bytes, 'DumpLoading'));
}

export function writeDumpLoading(writer: Writer, value: DumpLoading): void {
  if (value.service !== undefined) {
    const mark = writer.begin(10);
    writeOfflineService(writer, value.service);
    writer.finish(mark);
  }
  if (value.command !== '') writer.string(18, value.command);
  writer.stringMap(26, value.paths);
  for (const item of value.companions) {
    const mark = writer.begin(34);
    writeCompanionVolume(writer, item);
    writer.finish(mark);
  }
  if (value.hasAllRoles) writer.bool(40, value.hasAllRoles);
  if (value.skipsInitScripts) writer.bool(48, value.skipsInitScripts);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dumpLoadingFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readDumpLoading(reader: Reader): DumpLoading {
  const value: Draft<DumpLoading> = {
    service: undefined,
    command: '',
    paths: noEntries,
    companions: noItems,
    hasAllRoles: false,
    skipsInitScripts: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('service');
        value.service = readOfflineService(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.command = reader.string('command');
        break;
      case 26:
        value.paths = reader.stringEntry('paths', value.paths);
        break;
      case 34: {
        const outerEnd = reader.enter('companions');
        value.companions = reader.added('companions', value.companions, readCompanionVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.hasAllRoles = reader.bool('hasAllRoles');
        break;
      case 48:
        value.skipsInitScripts = reader.bool('skipsInitScripts');
        break;
      default:
        unknown = reader.skip(tag, dumpLoadingFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** As in `RestoreVolumeJob`. */
export interface CompanionVolume {
  readonly name: string;
  readonly lineage: string;
  readonly generation: number;
  readonly operationId: string;
  readonly recover: boolean;
  readonly labels: ReadonlyMap<string, string>;
  readonly pairId: string;
  readonly keepAs: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CompanionVolume of `fields`, with defaults for the rest. */
export function newCompanionVolume(fields: Partial<CompanionVolume> = {}): CompanionVolume {
  const value: CompanionVolume = {
    name: fields.name ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    operationId: fields.operationId ?? '',
    recover: fields.recover ?? false,
    labels: fields.labels ?? noEntries,
    pairId: fields.pairId ?? '',
    keepAs: fields.keepAs ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCompanionVolume(value: CompanionVolume): Uint8Array {
  const writer = new Writer();
  writeCompanionVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCompanionVolume(bytes: Uint8Array): CompanionVolume {
  return readCompanionVolume(new Reader(bytes, 'CompanionVolume'));
}

export function writeCompanionVolume(writer: Writer, value: CompanionVolume): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.lineage !== '') writer.string(18, value.lineage);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'CompanionVolume.generation');
  if (value.operationId !== '') writer.string(34, value.operationId);
  if (value.recover) writer.bool(40, value.recover);
  writer.stringMap(50, value.labels);
  if (value.pairId !== '') writer.string(58, value.pairId);
  if (value.keepAs !== '') writer.string(66, value.keepAs);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const companionVolumeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readCompanionVolume(reader: Reader): CompanionVolume {
  const value: Draft<CompanionVolume> = {
    name: '',
    lineage: '',
    generation: 0,
    operationId: '',
    recover: false,
    labels: noEntries,
    pairId: '',
    keepAs: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.lineage = reader.string('lineage');
        break;
      case 24:
        value.generation = reader.uint64('generation');
        break;
      case 34:
        value.operationId = reader.string('operationId');
        break;
      case 40:
        value.recover = reader.bool('recover');
        break;
      case 50:
        value.labels = reader.stringEntry('labels', value.labels);
        break;
      case 58:
        value.pairId = reader.string('pairId');
        break;
      case 66:
        value.keepAs = reader.string('keepAs');
        break;
      default:
        unknown = reader.skip(tag, companionVolumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A service's image and settings, for a container without a network. The node stores nothing of it. */
export interface OfflineService {
  /** Its `task_id` names the container, and belongs to no task. */
  readonly assignment: Assignment | undefined;
  /** The secrets and configs. */
  readonly files: readonly FileData[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A OfflineService of `fields`, with defaults for the rest. */
export function newOfflineService(fields: Partial<OfflineService> = {}): OfflineService {
  const value: OfflineService = {
    assignment: fields.assignment,
    files: fields.files ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeOfflineService(value: OfflineService): Uint8Array {
  const writer = new Writer();
  writeOfflineService(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeOfflineService(bytes: Uint8Array): OfflineService {
  return readOfflineService(new Reader(bytes, 'OfflineService'));
}

export function writeOfflineService(writer: Writer, value: OfflineService): void {
  if (value.assignment !== undefined) {
    const mark = writer.begin(10);
    writeAssignment(writer, value.assignment);
    writer.finish(mark);
  }
  for (const item of value.files) {
    const mark = writer.begin(18);
    writeFileData(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const offlineServiceFields: readonly number[] = [1, 2];

export function readOfflineService(reader: Reader): OfflineService {
  const value: Draft<OfflineService> = {
    assignment: undefined,
    files: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('assignment');
        value.assignment = readAssignment(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('files');
        value.files = reader.added('files', value.files, readFileData(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, offlineServiceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Makes a snapshot of a PostgreSQL the base for a replay of its log. */
export interface LogBase {
  /** As in `LogState`, just before the backup. */
  readonly chain: string;
  readonly position: number;
  /** The service's image then, and `ContainerSpec.pushed_image`. */
  readonly image: string;
  readonly isPushed: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogBase of `fields`, with defaults for the rest. */
export function newLogBase(fields: Partial<LogBase> = {}): LogBase {
  const value: LogBase = {
    chain: fields.chain ?? '',
    position: fields.position ?? 0,
    image: fields.image ?? '',
    isPushed: fields.isPushed ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogBase(value: LogBase): Uint8Array {
  const writer = new Writer();
  writeLogBase(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogBase(bytes: Uint8Array): LogBase {
  return readLogBase(new Reader(bytes, 'LogBase'));
}

export function writeLogBase(writer: Writer, value: LogBase): void {
  if (value.chain !== '') writer.string(10, value.chain);
  if (value.position !== 0) writer.uint64(16, value.position, 'LogBase.position');
  if (value.image !== '') writer.string(26, value.image);
  if (value.isPushed) writer.bool(32, value.isPushed);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logBaseFields: readonly number[] = [1, 2, 3, 4];

export function readLogBase(reader: Reader): LogBase {
  const value: Draft<LogBase> = {
    chain: '',
    position: 0,
    image: '',
    isPushed: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.chain = reader.string('chain');
        break;
      case 16:
        value.position = reader.uint64('position');
        break;
      case 26:
        value.image = reader.string('image');
        break;
      case 32:
        value.isPushed = reader.bool('isPushed');
        break;
      default:
        unknown = reader.skip(tag, logBaseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Begins or configures the shipping of a PostgreSQL's log, which outlasts the job. */
export interface ShipLogJob {
  readonly name: string;
  /** The service whose task is the server. */
  readonly serviceId: string;
  /** Where the task mounts the volume, and its other volumes. */
  readonly path: string;
  readonly otherPaths: readonly string[];
  /** The log's repository. Without it, the node keeps the one that it has. */
  readonly log: ResticRepository | undefined;
  readonly windowMs: number;
  /** The leader's wall time. */
  readonly nowMs: number;
  /** The node first ships what is flushed now. */
  readonly isUrgent: boolean;
  /** Ends the shipping instead, and fails unless a server on the volume drops the slot. */
  readonly ends: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ShipLogJob of `fields`, with defaults for the rest. */
export function newShipLogJob(fields: Partial<ShipLogJob> = {}): ShipLogJob {
  const value: ShipLogJob = {
    name: fields.name ?? '',
    serviceId: fields.serviceId ?? '',
    path: fields.path ?? '',
    otherPaths: fields.otherPaths ?? noItems,
    log: fields.log,
    windowMs: fields.windowMs ?? 0,
    nowMs: fields.nowMs ?? 0,
    isUrgent: fields.isUrgent ?? false,
    ends: fields.ends ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeShipLogJob(value: ShipLogJob): Uint8Array {
  const writer = new Writer();
  writeShipLogJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeShipLogJob(bytes: Uint8Array): ShipLogJob {
  return readShipLogJob(new Reader(bytes, 'ShipLogJob'));
}

export function writeShipLogJob(writer: Writer, value: ShipLogJob): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.serviceId !== '') writer.string(18, value.serviceId);
  if (value.path !== '') writer.string(26, value.path);
  for (const item of value.otherPaths) writer.string(34, item);
  if (value.log !== undefined) {
    const mark = writer.begin(42);
    writeResticRepository(writer, value.log);
    writer.finish(mark);
  }
  if (value.windowMs !== 0) writer.uint64(48, value.windowMs, 'ShipLogJob.windowMs');
  if (value.nowMs !== 0) writer.uint64(56, value.nowMs, 'ShipLogJob.nowMs');
  if (value.isUrgent) writer.bool(64, value.isUrgent);
  if (value.ends) writer.bool(72, value.ends);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const shipLogJobFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function readShipLogJob(reader: Reader): ShipLogJob {
  const value: Draft<ShipLogJob> = {
    name: '',
    serviceId: '',
    path: '',
    otherPaths: noItems,
    log: undefined,
    windowMs: 0,
    nowMs: 0,
    isUrgent: false,
    ends: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.serviceId = reader.string('serviceId');
        break;
      case 26:
        value.path = reader.string('path');
        break;
      case 34:
        value.otherPaths = reader.added('otherPaths', value.otherPaths, reader.string('otherPaths'));
        break;
      case 42: {
        const outerEnd = reader.enter('log');
        value.log = readResticRepository(reader);
        reader.leave(outerEnd);
        break;
      }
      case 48:
        value.windowMs = reader.uint64('windowMs');
        break;
      case 56:
        value.nowMs = reader.uint64('nowMs');
        break;
      case 64:
        value.isUrgent = reader.bool('isUrgent');
        break;
      case 72:
        value.ends = reader.bool('ends');
        break;
      default:
        unknown = reader.skip(tag, shipLogJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogShipping {
  /** As in `LogState`. Empty before the first upload. */
  readonly chain: string;
  readonly position: number;
  readonly untilMs: number;
  /** The latest round has stored all of a running server's log. */
  readonly isCurrent: boolean;
  /** The time since the log was last current, or had no running server. */
  readonly lagMs: number;
  /** Why the latest round has failed. */
  readonly error: string;
  /** The server's settings are the cause. */
  readonly isLasting: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogShipping of `fields`, with defaults for the rest. */
export function newLogShipping(fields: Partial<LogShipping> = {}): LogShipping {
  const value: LogShipping = {
    chain: fields.chain ?? '',
    position: fields.position ?? 0,
    untilMs: fields.untilMs ?? 0,
    isCurrent: fields.isCurrent ?? false,
    lagMs: fields.lagMs ?? 0,
    error: fields.error ?? '',
    isLasting: fields.isLasting ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogShipping(value: LogShipping): Uint8Array {
  const writer = new Writer();
  writeLogShipping(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogShipping(bytes: Uint8Array): LogShipping {
  return readLogShipping(new Reader(bytes, 'LogShipping'));
}

export function writeLogShipping(writer: Writer, value: LogShipping): void {
  if (value.chain !== '') writer.string(10, value.chain);
  if (value.position !== 0) writer.uint64(16, value.position, 'LogShipping.position');
  if (value.untilMs !== 0) writer.uint64(24, value.untilMs, 'LogShipping.untilMs');
  if (value.isCurrent) writer.bool(32, value.isCurrent);
  if (value.lagMs !== 0) writer.uint64(40, value.lagMs, 'LogShipping.lagMs');
  if (value.error !== '') writer.string(50, value.error);
  if (value.isLasting) writer.bool(56, value.isLasting);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logShippingFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readLogShipping(reader: Reader): LogShipping {
  const value: Draft<LogShipping> = {
    chain: '',
    position: 0,
    untilMs: 0,
    isCurrent: false,
    lagMs: 0,
    error: '',
    isLasting: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.chain = reader.string('chain');
        break;
      case 16:
        value.position = reader.uint64('position');
        break;
      case 24:
        value.untilMs = reader.uint64('untilMs');
        break;
      case 32:
        value.isCurrent = reader.bool('isCurrent');
        break;
      case 40:
        value.lagMs = reader.uint64('lagMs');
        break;
      case 50:
        value.error = reader.string('error');
        break;
      case 56:
        value.isLasting = reader.bool('isLasting');
        break;
      default:
        unknown = reader.skip(tag, logShippingFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Finds the times that can be restored. With `target`, it also finds the base and the last commit for that time. */
export interface ReadLogJob {
  readonly log: ResticRepository | undefined;
  readonly known: LogState | undefined;
  readonly target: LogReplay | undefined;
  /** The base, if `target` is the end of the log. */
  readonly snapshot: string;
  /** The starts of the ids of damaged snapshots. */
  readonly damagedIds: readonly string[];
  /** The user's command without `--at`, for the advice after a broken log. */
  readonly command: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReadLogJob of `fields`, with defaults for the rest. */
export function newReadLogJob(fields: Partial<ReadLogJob> = {}): ReadLogJob {
  const value: ReadLogJob = {
    log: fields.log,
    known: fields.known,
    target: fields.target,
    snapshot: fields.snapshot ?? '',
    damagedIds: fields.damagedIds ?? noItems,
    command: fields.command ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReadLogJob(value: ReadLogJob): Uint8Array {
  const writer = new Writer();
  writeReadLogJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReadLogJob(bytes: Uint8Array): ReadLogJob {
  return readReadLogJob(new Reader(bytes, 'ReadLogJob'));
}

export function writeReadLogJob(writer: Writer, value: ReadLogJob): void {
  if (value.log !== undefined) {
    const mark = writer.begin(10);
    writeResticRepository(writer, value.log);
    writer.finish(mark);
  }
  if (value.known !== undefined) {
    const mark = writer.begin(18);
    writeLogState(writer, value.known);
    writer.finish(mark);
  }
  if (value.target !== undefined) {
    const mark = writer.begin(26);
    writeLogReplay(writer, value.target);
    writer.finish(mark);
  }
  if (value.snapshot !== '') writer.string(34, value.snapshot);
  for (const item of value.damagedIds) writer.string(42, item);
  if (value.command !== '') writer.string(50, value.command);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const readLogJobFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readReadLogJob(reader: Reader): ReadLogJob {
  const value: Draft<ReadLogJob> = {
    log: undefined,
    known: undefined,
    target: undefined,
    snapshot: '',
    damagedIds: noItems,
    command: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('log');
        value.log = readResticRepository(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('known');
        value.known = readLogState(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('target');
        value.target = readLogReplay(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.snapshot = reader.string('snapshot');
        break;
      case 42:
        value.damagedIds = reader.added('damagedIds', value.damagedIds, reader.string('damagedIds'));
        break;
      case 50:
        value.command = reader.string('command');
        break;
      default:
        unknown = reader.skip(tag, readLogJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReplayJob {
  readonly log: ResticRepository | undefined;
  readonly target: LogReplay | undefined;
  /** The node runs the first image that has the data's major version. */
  readonly services: readonly OfflineService[];
  /** As in `ReadLogJob`. */
  readonly command: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReplayJob of `fields`, with defaults for the rest. */
export function newReplayJob(fields: Partial<ReplayJob> = {}): ReplayJob {
  const value: ReplayJob = {
    log: fields.log,
    target: fields.target,
    services: fields.services ?? noItems,
    command: fields.command ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReplayJob(value: ReplayJob): Uint8Array {
  const writer = new Writer();
  writeReplayJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReplayJob(bytes: Uint8Array): ReplayJob {
  return readReplayJob(new Reader(bytes, 'ReplayJob'));
}

export function writeReplayJob(writer: Writer, value: ReplayJob): void {
  if (value.log !== undefined) {
    const mark = writer.begin(10);
    writeResticRepository(writer, value.log);
    writer.finish(mark);
  }
  if (value.target !== undefined) {
    const mark = writer.begin(18);
    writeLogReplay(writer, value.target);
    writer.finish(mark);
  }
  for (const item of value.services) {
    const mark = writer.begin(26);
    writeOfflineService(writer, item);
    writer.finish(mark);
  }
  if (value.command !== '') writer.string(34, value.command);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const replayJobFields: readonly number[] = [1, 2, 3, 4];

export function readReplayJob(reader: Reader): ReplayJob {
  const value: Draft<ReplayJob> = {
    log: undefined,
    target: undefined,
    services: noItems,
    command: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('log');
        value.log = readResticRepository(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('target');
        value.target = readLogReplay(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('services');
        value.services = reader.added('services', value.services, readOfflineService(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.command = reader.string('command');
        break;
      default:
        unknown = reader.skip(tag, replayJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogRange {
  readonly fromMs: number;
  readonly toMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogRange of `fields`, with defaults for the rest. */
export function newLogRange(fields: Partial<LogRange> = {}): LogRange {
  const value: LogRange = {
    fromMs: fields.fromMs ?? 0,
    toMs: fields.toMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogRange(value: LogRange): Uint8Array {
  const writer = new Writer();
  writeLogRange(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogRange(bytes: Uint8Array): LogRange {
  return readLogRange(new Reader(bytes, 'LogRange'));
}

export function writeLogRange(writer: Writer, value: LogRange): void {
  if (value.fromMs !== 0) writer.uint64(8, value.fromMs, 'LogRange.fromMs');
  if (value.toMs !== 0) writer.uint64(16, value.toMs, 'LogRange.toMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logRangeFields: readonly number[] = [1, 2];

export function readLogRange(reader: Reader): LogRange {
  const value: Draft<LogRange> = {
    fromMs: 0,
    toMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.fromMs = reader.uint64('fromMs');
        break;
      case 16:
        value.toMs = reader.uint64('toMs');
        break;
      default:
        unknown = reader.skip(tag, logRangeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** See `DatabaseUpgrade`. With equal majors, the node rebuilds the indexes of a copy instead of loading a dump. */
export interface PostgresUpgrade {
  readonly former: OfflineService | undefined;
  readonly next: OfflineService | undefined;
  readonly fromMajor: number;
  readonly toMajor: number;
  readonly formerTarget: string;
  readonly target: string;
  readonly directory: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PostgresUpgrade of `fields`, with defaults for the rest. */
export function newPostgresUpgrade(fields: Partial<PostgresUpgrade> = {}): PostgresUpgrade {
  const value: PostgresUpgrade = {
    former: fields.former,
    next: fields.next,
    fromMajor: fields.fromMajor ?? 0,
    toMajor: fields.toMajor ?? 0,
    formerTarget: fields.formerTarget ?? '',
    target: fields.target ?? '',
    directory: fields.directory ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePostgresUpgrade(value: PostgresUpgrade): Uint8Array {
  const writer = new Writer();
  writePostgresUpgrade(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePostgresUpgrade(bytes: Uint8Array): PostgresUpgrade {
  return readPostgresUpgrade(new Reader(bytes, 'PostgresUpgrade'));
}

export function writePostgresUpgrade(writer: Writer, value: PostgresUpgrade): void {
  if (value.former !== undefined) {
    const mark = writer.begin(10);
    writeOfflineService(writer, value.former);
    writer.finish(mark);
  }
  if (value.next !== undefined) {
    const mark = writer.begin(18);
    writeOfflineService(writer, value.next);
    writer.finish(mark);
  }
  if (value.fromMajor !== 0) writer.uint32(24, value.fromMajor, 'PostgresUpgrade.fromMajor');
  if (value.toMajor !== 0) writer.uint32(32, value.toMajor, 'PostgresUpgrade.toMajor');
  if (value.formerTarget !== '') writer.string(42, value.formerTarget);
  if (value.target !== '') writer.string(50, value.target);
  if (value.directory !== '') writer.string(58, value.directory);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const postgresUpgradeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readPostgresUpgrade(reader: Reader): PostgresUpgrade {
  const value: Draft<PostgresUpgrade> = {
    former: undefined,
    next: undefined,
    fromMajor: 0,
    toMajor: 0,
    formerTarget: '',
    target: '',
    directory: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('former');
        value.former = readOfflineService(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('next');
        value.next = readOfflineService(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.fromMajor = reader.uint32('fromMajor');
        break;
      case 32:
        value.toMajor = reader.uint32('toMajor');
        break;
      case 42:
        value.formerTarget = reader.string('formerTarget');
        break;
      case 50:
        value.target = reader.string('target');
        break;
      case 58:
        value.directory = reader.string('directory');
        break;
      default:
        unknown = reader.skip(tag, postgresUpgradeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UpgradeFacts {
  /** 0 if the volume has no files to upgrade. */
  readonly neededBytes: number;
  readonly freeBytes: number;
  /** Why the upgrade would fail. */
  readonly obstacle: string;
  /** What does not come along, such as `the replication slot cdc`. */
  readonly losses: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpgradeFacts of `fields`, with defaults for the rest. */
export function newUpgradeFacts(fields: Partial<UpgradeFacts> = {}): UpgradeFacts {
  const value: UpgradeFacts = {
    neededBytes: fields.neededBytes ?? 0,
    freeBytes: fields.freeBytes ?? 0,
    obstacle: fields.obstacle ?? '',
    losses: fields.losses ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpgradeFacts(value: UpgradeFacts): Uint8Array {
  const writer = new Writer();
  writeUpgradeFacts(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpgradeFacts(bytes: Uint8Array): UpgradeFacts {
  return readUpgradeFacts(new Reader(bytes, 'UpgradeFacts'));
}

export function writeUpgradeFacts(writer: Writer, value: UpgradeFacts): void {
  if (value.neededBytes !== 0) writer.uint64(8, value.neededBytes, 'UpgradeFacts.neededBytes');
  if (value.freeBytes !== 0) writer.uint64(16, value.freeBytes, 'UpgradeFacts.freeBytes');
  if (value.obstacle !== '') writer.string(26, value.obstacle);
  for (const item of value.losses) writer.string(34, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const upgradeFactsFields: readonly number[] = [1, 2, 3, 4];

export function readUpgradeFacts(reader: Reader): UpgradeFacts {
  const value: Draft<UpgradeFacts> = {
    neededBytes: 0,
    freeBytes: 0,
    obstacle: '',
    losses: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.neededBytes = reader.uint64('neededBytes');
        break;
      case 16:
        value.freeBytes = reader.uint64('freeBytes');
        break;
      case 26:
        value.obstacle = reader.string('obstacle');
        break;
      case 34:
        value.losses = reader.added('losses', value.losses, reader.string('losses'));
        break;
      default:
        unknown = reader.skip(tag, upgradeFactsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface BackupResult {
  /** The new, the staged or the listed snapshots, oldest first. After `forget`, those that are left. Only snapshots that count appear. */
  readonly snapshots: readonly BackupSnapshot[];
  /** For `check` and `list`. */
  readonly repositoryExists: boolean;
  /** For `PASS_WARM`. May be empty. */
  readonly warmSnapshotId: string;
  /** For `PASS_PAUSE` and `PASS_STANDBY`. */
  readonly pausedMs: number;
  /** For `estimate_checkpoint`: why the node expects it to fail. */
  readonly obstacle: string;
  /** For `back_up`: why a Redis or Valkey did not save first. Empty if nothing is missing, and absent if the node has found no server. */
  readonly unsaved: string | undefined;
  /** For `import_volume`: the name of the only entry at the archive's top, if that is a directory. */
  readonly onlyDirectory: string;
  /** For `inspect`. */
  readonly inspection: Inspection | undefined;
  /** For `read_data`: files that seem corrupt, as in `RepositoryDamage`. */
  readonly suspectFiles: readonly string[];
  /** For `test_restore`, unless there was nothing to compare with. */
  readonly difference: TreeDifference | undefined;
  /** For `housekeeping`: the storage refuses to delete. */
  readonly isAppendOnly: boolean;
  /**
   * For `back_up` and `store_file`: the machine that holds the repository. It is `localhost` for a local directory, the server's
   * address or name, or the type in parentheses of a remote mount without a single server. Empty if unknown.
   */
  readonly storageHost: string;
  /** As in `BackupPause`. */
  readonly pauseMethod: PauseMethod;
  readonly pauseReason: string;
  /** For `PASS_FLUSH`. */
  readonly repositoryId: string;
  /** For `checkpoint`: the job's volumes with their sizes. `estimate_checkpoint` sets only their `unsaved`. */
  readonly copied: readonly CheckpointVolume[];
  /** For `list_files`. */
  readonly entries: readonly SnapshotEntry[];
  /** Why only a stop of the tasks gives a complete copy. If it is set, the pass has stored nothing. */
  readonly stopReason: string;
  /** For `ship_log`. */
  readonly shipping: LogShipping | undefined;
  /** For `read_log`, in order. */
  readonly ranges: readonly LogRange[];
  /** For `read_log` with a target, and for a `stage` or a `test_restore` that has replayed a log. */
  readonly replay: LogReplay | undefined;
  /** For `check_upgrade` and `stage_upgrade`. */
  readonly upgrade: UpgradeFacts | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupResult of `fields`, with defaults for the rest. */
export function newBackupResult(fields: Partial<BackupResult> = {}): BackupResult {
  const value: BackupResult = {
    snapshots: fields.snapshots ?? noItems,
    repositoryExists: fields.repositoryExists ?? false,
    warmSnapshotId: fields.warmSnapshotId ?? '',
    pausedMs: fields.pausedMs ?? 0,
    obstacle: fields.obstacle ?? '',
    unsaved: fields.unsaved,
    onlyDirectory: fields.onlyDirectory ?? '',
    inspection: fields.inspection,
    suspectFiles: fields.suspectFiles ?? noItems,
    difference: fields.difference,
    isAppendOnly: fields.isAppendOnly ?? false,
    storageHost: fields.storageHost ?? '',
    pauseMethod: fields.pauseMethod ?? PauseMethod.pauseUpload,
    pauseReason: fields.pauseReason ?? '',
    repositoryId: fields.repositoryId ?? '',
    copied: fields.copied ?? noItems,
    entries: fields.entries ?? noItems,
    stopReason: fields.stopReason ?? '',
    shipping: fields.shipping,
    ranges: fields.ranges ?? noItems,
    replay: fields.replay,
    upgrade: fields.upgrade,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupResult(value: BackupResult): Uint8Array {
  const writer = new Writer();
  writeBackupResult(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupResult(bytes: Uint8Array): BackupResult {
  return readBackupResult(new Reader(bytes, 'BackupResult'));
}

export function writeBackupResult(writer: Writer, value: BackupResult): void {
  for (const item of value.snapshots) {
    const mark = writer.begin(10);
    writeBackupSnapshot(writer, item);
    writer.finish(mark);
  }
  if (value.repositoryExists) writer.bool(16, value.repositoryExists);
  if (value.warmSnapshotId !== '') writer.string(26, value.warmSnapshotId);
  if (value.pausedMs !== 0) writer.uint64(32, value.pausedMs, 'BackupResult.pausedMs');
  if (value.obstacle !== '') writer.string(162, value.obstacle);
  if (value.unsaved !== undefined) writer.string(322, value.unsaved);
  if (value.onlyDirectory !== '') writer.string(1282, value.onlyDirectory);
  if (value.inspection !== undefined) {
    const mark = writer.begin(1362);
    writeInspection(writer, value.inspection);
    writer.finish(mark);
  }
  for (const item of value.suspectFiles) writer.string(1370, item);
  if (value.difference !== undefined) {
    const mark = writer.begin(1378);
    writeTreeDifference(writer, value.difference);
    writer.finish(mark);
  }
  if (value.isAppendOnly) writer.bool(1440, value.isAppendOnly);
  if (value.storageHost !== '') writer.string(1602, value.storageHost);
  if (value.pauseMethod !== PauseMethod.pauseUpload) writer.int32(1920, value.pauseMethod, 'BackupResult.pauseMethod');
  if (value.pauseReason !== '') writer.string(1930, value.pauseReason);
  if (value.repositoryId !== '') writer.string(2642, value.repositoryId);
  for (const item of value.copied) {
    const mark = writer.begin(6402);
    writeCheckpointVolume(writer, item);
    writer.finish(mark);
  }
  for (const item of value.entries) {
    const mark = writer.begin(6722);
    writeSnapshotEntry(writer, item);
    writer.finish(mark);
  }
  if (value.stopReason !== '') writer.string(7282, value.stopReason);
  if (value.shipping !== undefined) {
    const mark = writer.begin(7602);
    writeLogShipping(writer, value.shipping);
    writer.finish(mark);
  }
  for (const item of value.ranges) {
    const mark = writer.begin(7610);
    writeLogRange(writer, item);
    writer.finish(mark);
  }
  if (value.replay !== undefined) {
    const mark = writer.begin(7618);
    writeLogReplay(writer, value.replay);
    writer.finish(mark);
  }
  if (value.upgrade !== undefined) {
    const mark = writer.begin(7762);
    writeUpgradeFacts(writer, value.upgrade);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupResultFields: readonly number[] = [1, 2, 3, 4, 20, 40, 160, 170, 171, 172, 180, 200, 240, 241, 330, 800, 840, 910, 950, 951, 952, 970];

export function readBackupResult(reader: Reader): BackupResult {
  const value: Draft<BackupResult> = {
    snapshots: noItems,
    repositoryExists: false,
    warmSnapshotId: '',
    pausedMs: 0,
    obstacle: '',
    unsaved: undefined,
    onlyDirectory: '',
    inspection: undefined,
    suspectFiles: noItems,
    difference: undefined,
    isAppendOnly: false,
    storageHost: '',
    pauseMethod: PauseMethod.pauseUpload,
    pauseReason: '',
    repositoryId: '',
    copied: noItems,
    entries: noItems,
    stopReason: '',
    shipping: undefined,
    ranges: noItems,
    replay: undefined,
    upgrade: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('snapshots');
        value.snapshots = reader.added('snapshots', value.snapshots, readBackupSnapshot(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.repositoryExists = reader.bool('repositoryExists');
        break;
      case 26:
        value.warmSnapshotId = reader.string('warmSnapshotId');
        break;
      case 32:
        value.pausedMs = reader.uint64('pausedMs');
        break;
      case 162:
        value.obstacle = reader.string('obstacle');
        break;
      case 322:
        value.unsaved = reader.string('unsaved');
        break;
      case 1282:
        value.onlyDirectory = reader.string('onlyDirectory');
        break;
      case 1362: {
        const outerEnd = reader.enter('inspection');
        value.inspection = readInspection(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1370:
        value.suspectFiles = reader.added('suspectFiles', value.suspectFiles, reader.string('suspectFiles'));
        break;
      case 1378: {
        const outerEnd = reader.enter('difference');
        value.difference = readTreeDifference(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1440:
        value.isAppendOnly = reader.bool('isAppendOnly');
        break;
      case 1602:
        value.storageHost = reader.string('storageHost');
        break;
      case 1920:
        value.pauseMethod = reader.int32('pauseMethod') as PauseMethod;
        break;
      case 1930:
        value.pauseReason = reader.string('pauseReason');
        break;
      case 2642:
        value.repositoryId = reader.string('repositoryId');
        break;
      case 6402: {
        const outerEnd = reader.enter('copied');
        value.copied = reader.added('copied', value.copied, readCheckpointVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6722: {
        const outerEnd = reader.enter('entries');
        value.entries = reader.added('entries', value.entries, readSnapshotEntry(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7282:
        value.stopReason = reader.string('stopReason');
        break;
      case 7602: {
        const outerEnd = reader.enter('shipping');
        value.shipping = readLogShipping(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7610: {
        const outerEnd = reader.enter('ranges');
        value.ranges = reader.added('ranges', value.ranges, readLogRange(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7618: {
        const outerEnd = reader.enter('replay');
        value.replay = readLogReplay(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7762: {
        const outerEnd = reader.enter('upgrade');
        value.upgrade = readUpgradeFacts(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupResultFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface BackupSnapshot {
  /** restic's id, in full. */
  readonly id: string;
  /** When the pass began, on the clock of the node that made it. */
  readonly timeMs: number;
  /** The host name of that node. */
  readonly hostname: string;
  /** The sum of the files' sizes. */
  readonly sizeBytes: number;
  /** The name of the only file, such as a command's output. Empty for a volume's tree. */
  readonly fileName: string;
  /** The id under which it counted while a lock kept restic from tagging it, or empty. */
  readonly formerId: string;
  /** As in `BackUpVolumeJob`. */
  readonly series: string;
  /** For the cluster's state: the starts of the hashes of its file trees and images, joined by dots. Empty if unknown. */
  readonly needs: string;
  /**
   * The id of the snapshots that one backup has taken together, each in its volume's repository. May be empty.
   * The files of a repeated attempt get a suffix such as `.2`, and belong to the dumps without it.
   */
  readonly set: string;
  /** The other volumes of the set that the same tasks write to. The snapshot is usable only with theirs. */
  readonly partners: readonly string[];
  readonly base: LogBase | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupSnapshot of `fields`, with defaults for the rest. */
export function newBackupSnapshot(fields: Partial<BackupSnapshot> = {}): BackupSnapshot {
  const value: BackupSnapshot = {
    id: fields.id ?? '',
    timeMs: fields.timeMs ?? 0,
    hostname: fields.hostname ?? '',
    sizeBytes: fields.sizeBytes ?? 0,
    fileName: fields.fileName ?? '',
    formerId: fields.formerId ?? '',
    series: fields.series ?? '',
    needs: fields.needs ?? '',
    set: fields.set ?? '',
    partners: fields.partners ?? noItems,
    base: fields.base,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupSnapshot(value: BackupSnapshot): Uint8Array {
  const writer = new Writer();
  writeBackupSnapshot(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupSnapshot(bytes: Uint8Array): BackupSnapshot {
  return readBackupSnapshot(new Reader(bytes, 'BackupSnapshot'));
}

export function writeBackupSnapshot(writer: Writer, value: BackupSnapshot): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.timeMs !== 0) writer.uint64(16, value.timeMs, 'BackupSnapshot.timeMs');
  if (value.hostname !== '') writer.string(26, value.hostname);
  if (value.sizeBytes !== 0) writer.uint64(32, value.sizeBytes, 'BackupSnapshot.sizeBytes');
  if (value.fileName !== '') writer.string(42, value.fileName);
  if (value.formerId !== '') writer.string(1442, value.formerId);
  if (value.series !== '') writer.string(1762, value.series);
  if (value.needs !== '') writer.string(1770, value.needs);
  if (value.set !== '') writer.string(7122, value.set);
  for (const item of value.partners) writer.string(7130, item);
  if (value.base !== undefined) {
    const mark = writer.begin(7602);
    writeLogBase(writer, value.base);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupSnapshotFields: readonly number[] = [1, 2, 3, 4, 5, 180, 220, 221, 890, 891, 950];

export function readBackupSnapshot(reader: Reader): BackupSnapshot {
  const value: Draft<BackupSnapshot> = {
    id: '',
    timeMs: 0,
    hostname: '',
    sizeBytes: 0,
    fileName: '',
    formerId: '',
    series: '',
    needs: '',
    set: '',
    partners: noItems,
    base: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.timeMs = reader.uint64('timeMs');
        break;
      case 26:
        value.hostname = reader.string('hostname');
        break;
      case 32:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 42:
        value.fileName = reader.string('fileName');
        break;
      case 1442:
        value.formerId = reader.string('formerId');
        break;
      case 1762:
        value.series = reader.string('series');
        break;
      case 1770:
        value.needs = reader.string('needs');
        break;
      case 7122:
        value.set = reader.string('set');
        break;
      case 7130:
        value.partners = reader.added('partners', value.partners, reader.string('partners'));
        break;
      case 7602: {
        const outerEnd = reader.enter('base');
        value.base = readLogBase(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupSnapshotFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
