import { isTmpfsOption } from '../../../common/pure/docker/tmpfs-options.ts';
import { MountType, type Mount } from '../../../proto/gen/specs.ts';
import { cleanTarget } from '../../../common/pure/stacks/tree-mounts.ts';

const propagations = ['', 'private', 'rprivate', 'shared', 'rshared', 'slave', 'rslave'];

/**
 * Yields an error message for each mount that every Linux engine would reject.
 *
 * @param known expands a template; returns undefined when the result depends on the task or the
 *   node.
 */
export function* mountProblems(
  mounts: readonly Mount[],
  known: (text: string) => string | undefined,
): Generator<string> {
  const paths = new Set<string>();
  for (const mount of mounts) {
    const target = known(mount.target);
    const problem = targetProblem(mount, target) ?? sourceProblem(mount, known(mount.source));
    if (problem !== undefined) yield `invalid mount ${JSON.stringify(mount.target)}: ${problem}`;
    if (target === undefined) continue;
    const path = cleanTarget(target);
    if (paths.has(path)) yield `duplicate mount point: ${path}`;
    paths.add(path);
  }
}

function targetProblem(mount: Mount, target: string | undefined): string | undefined {
  if (isRelative(mount.target, target)) return 'the target must be an absolute path';
  if (target !== undefined && cleanTarget(target) === '/') return 'the target cannot be "/"';
  return undefined;
}

function sourceProblem(mount: Mount, source: string | undefined): string | undefined {
  switch (mount.type) {
    case MountType.bind:
      if (isRelative(mount.source, source))
        return 'the source of a bind mount must be an absolute path';
      if (propagations.includes(mount.bindPropagation)) return undefined;
      return `unknown propagation mode ${JSON.stringify(mount.bindPropagation)}`;
    case MountType.volume:
      return volumeProblem(mount, source);
    case MountType.tmpfs:
      return tmpfsProblem(mount, source);
    default:
      return undefined;
  }
}

function tmpfsProblem(mount: Mount, source: string | undefined): string | undefined {
  if (mount.tmpfsSizeBytes < 0) return 'the size of a tmpfs cannot be negative';
  const unknown = mount.tmpfsOptions.find((option) => !isTmpfsOption(option));
  if (unknown !== undefined) return `unknown tmpfs option ${JSON.stringify(unknown.slice(0, 100))}`;
  return (source ?? '') === '' ? undefined : 'a tmpfs mount cannot have a source';
}

function volumeProblem(mount: Mount, name: string | undefined): string | undefined {
  // Without a driver name the engine also searches plugin volumes, whose naming rules are looser.
  const isInvalid = mount.volumeDriver === 'local' && !/^(?:[a-zA-Z0-9][\w.-]+)?$/.test(name ?? '');
  if (isInvalid || (mount.volumeDriver === '' && /^\.{0,2}\//.test(name ?? '')))
    return `${JSON.stringify(name)} is not a valid volume name; for a path of the host use type=bind`;
  if (mount.volumeSubpath === '') return undefined;
  if (name === '') return 'a volume with a subpath must have a name';
  const leaves = cleanTarget(`/volume\0/${mount.volumeSubpath}`).split('/')[1] !== 'volume\0';
  return mount.volumeSubpath.startsWith('/') || leaves
    ? 'the subpath must be a relative path within the volume'
    : undefined;
}

/**
 * True when a mount path is relative. If its template cannot be expanded here, the text before the
 * first `{{` decides. The engine treats a backslash as a slash in this check.
 */
function isRelative(template: string, path: string | undefined): boolean {
  if (path !== undefined) return !/^[/\\]/.test(path);
  return !/^(?:[/\\]|\s*\{\{)/.test(template);
}
