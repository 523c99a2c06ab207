import { ShoalError } from '../../../common/pure/errors.ts';
import {
  containerPath,
  fileReferences,
  type FileKind,
} from '../../../common/pure/docker/file-references.ts';
import type { ContainerSpec, FileReference } from '../../../proto/gen/specs.ts';

type Reference = FileReference & { readonly kind: FileKind };

/** The largest valid uid or gid; chown(2) treats the next value as "unchanged". */
const ownerIdMax = 0xff_ff_ff_fe;

/** The API's field that holds the references of each kind. */
export const referenceField: Readonly<Record<FileKind, string>> = {
  secret: 'TaskTemplate.ContainerSpec.Secrets',
  config: 'TaskTemplate.ContainerSpec.Configs',
};

/**
 * Checks the secrets and configs of a container, but not whether they exist. Texts are the Docker API's where it has one.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkFileReferences(container: ContainerSpec): void {
  const byPath = new Map<string, Reference>();
  const mounted = new Set(container.mounts.map(({ target }) => containerPath('config', target)));
  for (const reference of fileReferences(container)) {
    const { kind, name, target } = reference;
    checkReference(reference);
    const path = containerPath(kind, target);
    if (mounted.has(path))
      refuse(kind, `${kind} reference '${name}' and a mount have a conflicting target: '${path}'`);
    const other = byPath.get(path);
    if (other !== undefined) refuseConflict(other, reference, target);
    byPath.set(path, reference);
  }
  // A file cannot also be the directory of another file.
  for (const [path, reference] of byPath) {
    for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
      const parent = byPath.get(path.slice(0, end));
      if (parent !== undefined) refuseConflict(parent, reference, parent.target);
    }
  }
}

function checkReference({ kind, id, name, target, uid, gid }: Reference): void {
  if (id === '' || name === '') refuse(kind, `malformed ${kind} reference`);
  if (target === '')
    refuse(kind, `malformed file ${kind} reference, invalid target file name provided`);
  const problem = targetProblem(target);
  if (problem !== undefined) {
    const shown = JSON.stringify(target.slice(0, 64));
    refuse(kind, `${kind} reference '${name}' has an invalid target ${shown}: ${problem}`);
  }
  for (const [field, value] of Object.entries({ UID: uid, GID: gid })) {
    if (/^\d*$/.test(value) && Number(value) <= ownerIdMax) continue;
    const shown = JSON.stringify(value.slice(0, 64));
    refuse(
      kind,
      `${kind} reference '${name}' has an invalid ${field} ${shown}: it must be a number from 0 to ${ownerIdMax}`,
    );
  }
}

function targetProblem(target: string): string | undefined {
  if (target.split('/').includes('..')) return 'it must not contain ".."';
  if (target.includes('\0')) return 'it must not contain a NUL character';
  if (target.length > 4095) return 'it must have at most 4095 characters';
  return containerPath('config', target) === '/' ? 'it must name a file' : undefined;
}

function refuseConflict(first: Reference, second: Reference, target: string): never {
  const kinds = first.kind === second.kind ? first.kind : 'secret and config';
  refuse(
    second.kind,
    `${kinds} references '${first.name}' and '${second.name}' have a conflicting target: '${target}'`,
  );
}

function refuse(kind: FileKind, message: string): never {
  throw new ShoalError('invalidSpec', message, { fields: { field: referenceField[kind] } });
}
