// The label `shoal.files.owners`, which gives empty volumes an owner and a mode.
import { labelValueError, ownersLabel } from '../labels/labels.ts';
import { cleanTarget } from '../stacks/tree-mounts.ts';

export interface Ownership {
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

/** The ownership of a new volume, and of a directory that the engine creates for a bind mount. */
export const defaultOwnership = '0:0:755';

export function formatOwnership({ uid, gid, mode }: Ownership): string {
  return `${uid}:${gid}:${(mode & 0o7777).toString(8)}`;
}

/** Stands for the root of a volume of which a task mounts only a subdirectory, because creating that fills the root. */
export function rootTarget(volume: string): string {
  return `/.shoal/${volume}`;
}

export function formatMountOwner(ownership: string, target: string): string {
  return `${ownership}:${target.replace(/[%,]/g, encodeURIComponent)}`;
}

/** Returns the ownerships by the mounts' targets. @throws ShoalError `invalidSpec` */
export function parseMountOwners(label = ''): ReadonlyMap<string, Ownership> {
  const entries = label.split(',').filter((entry) => entry !== '');
  return new Map(
    entries.map((entry) => {
      const [, user, group, mode = '', target] =
        /^(\d+):(\d+):([0-7]{1,4}):(\/.*)$/s.exec(entry) ?? [];
      const uid = Number(user);
      const gid = Number(group);
      if (target === undefined || Math.max(uid, gid) >= 2 ** 32 - 1)
        throw labelValueError(ownersLabel, entry.slice(0, 200));
      const path = cleanTarget(target.replace(/%2[5c]/gi, decodeURIComponent));
      return [path, { uid, gid, mode: Number.parseInt(mode, 8) }];
    }),
  );
}
