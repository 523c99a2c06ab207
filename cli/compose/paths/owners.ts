// Which owners a project's files have on the cluster.
import { defaultOwnership, formatOwnership } from '../../../common/pure/volumes/mount-owners.ts';
import { isFinderFile } from '../../../common/pure/stacks/finder-files.ts';
import type { ProjectDisk } from './disk.ts';
import { usableStatus } from './mac-owners.ts';
import type { PathScope } from './memory.ts';
import { missingRoot } from './pack.ts';
import { isWriter, type Use } from './uses.ts';

/**
 * The disk as the checkout that first deployed a path saw it, so that a teammate's deploy changes no owner.
 * The local owner counts if a service names it, and replaces root, as after a `chown -R` of the project.
 */
export function withFirstOwner(
  { project, disk, memory }: PathScope,
  source: string,
  uses: readonly Use[],
): ProjectDisk {
  const own = disk.status(disk.realPath(project.directory) ?? project.directory);
  if (own === undefined) return disk;
  const first = /^([1-9]\d*):(\d+)$/.exec(memory.get(source, 'checkout') ?? '');
  const services = project.declaredServices ?? project.model.services;
  const isNamed = uses.some(({ service }) => {
    const { user = '', environment = {} } = services[service] ?? {};
    const ids = Object.entries(environment).filter(([name]) => /UID$|USER_ID$/.test(name));
    return [user.split(':')[0], ...ids.map(([, id]) => id)].includes(String(own.uid));
  });
  if (first === null || isNamed) {
    memory.set(source, 'checkout', `${own.uid}:${own.gid}`);
    return disk;
  }
  const uid = Number(first[1]);
  const gid = Number(first[2]);
  let isReported = uid === own.uid;
  return {
    ...disk,
    list: (path) => disk.list(path).filter((name) => disk.isMac !== true || !isFinderFile(name)),
    status: (path) => {
      const status = disk.status(path);
      if (status?.uid !== own.uid) return status;
      if (!isReported && ((status.mode & 0o004) === 0 || uses.some(isWriter))) {
        isReported = true;
        uses[0]?.place.changed(
          `files of the local user ${own.uid} belong to ${uid} on the cluster, as in earlier releases, unless the service has user: "${own.uid}"`,
        );
      }
      return { ...status, uid, gid: status.gid === own.gid ? gid : status.gid };
    },
  };
}

/**
 * Returns the ownership that a data directory gets while it is empty, and reports a local change that comes too late.
 * `root` is the path whose volume holds it.
 */
export function dataOwner(
  scope: PathScope,
  { source, root, isUploaded }: { source: string; root: string; isUploaded: boolean },
  uses: readonly Use[],
): string | undefined {
  const { project, disk, memory } = scope;
  const owner = memory.get(source, 'owner');
  const seen = memory.get(source, 'seen');
  const status = disk.status(disk.realPath(source) ?? source);
  const isNew = memory.classOf(root) === undefined;
  if (disk.isMac === true && isNew && !isUploaded) {
    const empty = status ?? missingRoot;
    const usable = formatOwnership(usableStatus(scope, { source, uses, isData: true }, empty));
    memory.set(source, 'seen', formatOwnership(empty));
    memory.set(source, 'owner', usable);
    return usable;
  }
  if (status === undefined && isNew) memory.set(source, 'seen', defaultOwnership);
  if (status === undefined) return owner;
  const local = formatOwnership(status);
  // A checkout creates its directories with its own user and umask, which says nothing about the service.
  const checkout = disk.status(disk.realPath(project.directory) ?? project.directory);
  const isChosen = status.uid !== checkout?.uid || (status.mode & 0o002) !== 0;
  const isFirstOwner =
    status.uid !== 0 && owner === undefined && seen === defaultOwnership && !memory.isFilled(root);
  if (isUploaded || (isNew && local === defaultOwnership)) memory.set(source, 'seen', local);
  if (isUploaded || local === seen || local === defaultOwnership) return owner;
  if (!isNew && !isChosen && !isFirstOwner) return owner;
  const isApplied = !memory.isFilled(root);
  if (isApplied) {
    memory.set(source, 'seen', local);
    memory.set(source, 'owner', local);
    // Otherwise the volume may have data that its node has not reported yet.
    if (isNew) return local;
  }
  const use = uses.find(isWriter);
  const ids = `${status.uid}:${status.gid}`;
  const mode = status.mode.toString(8);
  const target = JSON.stringify(use?.mount.target ?? '');
  use?.place.changed(
    `${memory.shown(source)} has the owner ${ids} and the mode ${mode} here, which a deploy applies only while its volume is empty; to change existing data, run: shoal compose run --rm -u 0 --entrypoint "" ${use.service} sh -c 'chown -R ${ids} ${target} && chmod ${mode} ${target}'`,
  );
  return isApplied ? local : owner;
}
