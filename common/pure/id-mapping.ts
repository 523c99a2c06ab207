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
  const ids = /\/(\d+)\.(\d+)$/.exec(dataDirectory);
  if (ids === null || !securityOptions.includes('name=userns')) return undefined;
  return { uid: Number(ids[1]), gid: Number(ids[2]) };
}

/**
 * Maps a container's user or group id to the host's. The engine joins all ranges of its user, in the order of the file.
 * @param subordinateIds the text of /etc/subuid or /etc/subgid
 * @param rootId the host's id for the container's id 0, which identifies the engine's user
 * @returns undefined if the id is beyond the ranges
 */
export function hostIdOf(id: number, rootId: number, subordinateIds: string): number | undefined {
  const ranges = [...subordinateIds.matchAll(/^\s*([^#:\s]+):(\d+):(\d+)\s*$/gm)].map(
    ([, user, start, count]) => ({ user, start: Number(start), count: Number(count) }),
  );
  const user = ranges.find(({ start }) => start === rootId)?.user;
  if (user === undefined) return rootId + id;
  let rest = id;
  for (const { start, count } of ranges.filter((range) => range.user === user)) {
    if (rest < count) return start + rest;
    rest -= count;
  }
  return undefined;
}
