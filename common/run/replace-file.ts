interface SyncableFile extends AsyncDisposable {
  sync(): Promise<void>;
}

/** What a replacement needs of a file system: a `Disk`, or `hostFiles` in edge code. */
export interface FileSystem<File> {
  open(path: string, mode: 'create'): Promise<File>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

interface Replacement {
  readonly path: string;
  /** A path on the same file system that no concurrent writer uses. The default is `PATH.new`. */
  readonly temporary?: string;
  /** If false, nothing is synced, so a power cut may lose or damage the file. */
  readonly isDurable?: boolean;
}

/** A complete temporary file. Disposing it without `commit` removes it. */
export interface StagedFile extends AsyncDisposable {
  commit(): Promise<void>;
}

/** Creates or replaces a file atomically and durably. `fill` gets an empty file of mode 0600. */
export async function replaceFile<File extends SyncableFile>(
  files: FileSystem<File>,
  replacement: Replacement,
  fill: (file: File) => Promise<void>,
): Promise<void> {
  await using staged = await stageFile(files, replacement, fill);
  await staged.commit();
}

/** The first half of `replaceFile`, for files that must all be written before one is replaced. */
export async function stageFile<File extends SyncableFile>(
  files: FileSystem<File>,
  { path, temporary = `${path}.new`, isDurable = true }: Replacement,
  fill: (file: File) => Promise<void>,
): Promise<StagedFile> {
  let isRenamed = false;
  const discard = async (): Promise<void> => {
    // A failed removal must not hide the error that caused it.
    if (!isRenamed) await files.remove(temporary).catch(() => undefined);
  };
  await files.remove(temporary);
  try {
    await using file = await files.open(temporary, 'create');
    await fill(file);
    if (isDurable) await file.sync();
  } catch (error) {
    await discard();
    throw error;
  }
  const commit = async (): Promise<void> => {
    await files.rename(temporary, path);
    isRenamed = true;
    const slash = path.lastIndexOf('/');
    if (isDurable) await files.syncDirectory(slash < 0 ? '.' : path.slice(0, slash || 1));
  };
  return { commit, [Symbol.asyncDispose]: discard };
}
