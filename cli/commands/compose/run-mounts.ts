// The mounts of `compose run --volume`.
import { isShoalError } from '../../../common/pure/errors.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { cleanPath, resolvePath } from '../../compose/load/posix-path.ts';
import { parseMount } from '../../compose/load/short-forms.ts';
import type { ComposeMount } from '../../compose/model.ts';
import { printable } from '../../render/text.ts';
import { usageError } from '../context.ts';

interface Addition {
  readonly service: string;
  /** `[SOURCE:]TARGET[:OPTIONS]` */
  readonly text: string;
  /** Where a relative path starts. */
  readonly directory: string;
}

/**
 * Adds a mount to a service, in place of one with the same target. A path is one of the user's machine, and is uploaded.
 * A volume that the project lacks must exist.
 */
export function withMount(project: ComposeProject, addition: Addition): ComposeProject {
  const { model } = project;
  const mount = readMount(addition);
  const { type, source, target } = mount;
  const own = model.services[addition.service];
  const others = (own?.volumes ?? []).filter((one) => cleanPath(one.target) !== target);
  const services = {
    ...model.services,
    [addition.service]: { ...own, volumes: [...others, mount] },
  };
  const external =
    type === 'volume' && source ? { [source]: { name: source, external: true } } : {};
  return {
    ...project,
    model: { ...model, services, volumes: { ...external, ...model.volumes } },
    isRelativeSource: (path) => path === source || project.isRelativeSource(path),
  };
}

function readMount({ text, directory }: Addition): ComposeMount {
  const refusal = (why: string): Error => usageError(printable(`--volume ${text}: ${why}`));
  let given: ComposeMount;
  try {
    // The round trip drops the options that are not set.
    given = JSON.parse(JSON.stringify(parseMount(text))) as ComposeMount;
  } catch (error) {
    throw isShoalError(error) ? refusal(error.message) : error;
  }
  if (!given.target.startsWith('/')) throw refusal('the target must be an absolute path');
  const mount = { ...given, target: cleanPath(given.target) };
  if (mount.type !== 'bind') return mount;
  if (mount.read_only !== true)
    throw refusal(
      'what the command writes there would not reach this machine: add :ro to upload a copy, or let the command write to standard output',
    );
  return { ...mount, source: resolvePath(directory, mount.source ?? '') };
}
