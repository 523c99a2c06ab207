/** The host's ids of a container's root user and group, on an engine with `userns-remap`. */
export interface RemappedRoot {
  readonly uid: number;
  readonly gid: number;
}

/** Undefined for an engine without `userns-remap`. An engine with it names its data directory `UID.GID`. */
export function remappedRoot(
  dataDirectory: string,
  securityOptions: readonly string[],
): RemappedRoot | undefined {
  return securityOptions.includes('name=userns') ? rootOfMapping(dataDirectory) : undefined;
}

/** Like `remappedRoot`, from the `idMapping` of a node or a snapshot. */
export function rootOfMapping(idMapping: string): RemappedRoot | undefined {
  const ids = /(?:^|\/)(\d+)\.(\d+)$/.exec(idMapping);
  return ids === null ? undefined : { uid: Number(ids[1]), gid: Number(ids[2]) };
}

/**
 * Maps a container's user or group id to the host's. The engine joins all ranges of its user, in the order of the file.
 * @param subordinateIds the text of /etc/subuid or /etc/subgid
 * @param rootId the host's id for the container's id 0, which identifies the engine's user
 * @returns undefined if the id is beyond the ranges
 */
export function hostIdOf(id: number, rootId: number, subordinateIds: string): number | undefined {
  const range = rangesOf(rootId, subordinateIds).find(({ first, count }) => id < first + count);
  return range && range.start + id - range.first;
}

/** The reverse of `hostIdOf`. */
export function containerIdOf(
  id: number,
  rootId: number,
  subordinateIds: string,
): number | undefined {
  const range = rangesOf(rootId, subordinateIds).find(
    ({ start, count }) => id >= start && id < start + count,
  );
  return range && range.first + id - range.start;
}

/** `first` is the container's id for the host's id `start`. */
function rangesOf(
  rootId: number,
  subordinateIds: string,
): readonly { readonly first: number; readonly start: number; readonly count: number }[] {
  const ranges = [...subordinateIds.matchAll(/^\s*([^#:\s]+):(\d+):(\d+)\s*$/gm)].map(
    ([, user, start, count]) => ({ user, start: Number(start), count: Number(count) }),
  );
  const user = ranges.find(({ start }) => start === rootId)?.user;
  if (user === undefined) return [{ first: 0, start: rootId, count: Infinity }];
  let end = 0;
  return ranges
    .filter((range) => range.user === user)
    .map(({ start, count }) => ({ first: (end += count) - count, start, count }));
}
