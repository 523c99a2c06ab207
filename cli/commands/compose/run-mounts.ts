// The mounts of `compose run --volume`.
import { isShoalError } from '../../../common/pure/errors.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { cleanPath, resolvePath } from '../../compose/load/posix-path.ts';
import { parseMount } from '../../compose/load/short-forms.ts';
import type { ComposeMount } from '../../compose/model.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, usageError } from '../context.ts';
import type { PreparedProject } from '../stacks/project.ts';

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

/**
 * Compares the mounts of a one-off with those of its service, and names the added ones that show no local files.
 * @throws CliError if a nested path has moved data of the service into another volume
 */
export function checkMounts(
  context: CommandContext,
  oneOff: PreparedProject,
  service: PreparedProject,
): void {
  const [mounts = [], usual = []] = [oneOff, service].map(
    ({ request }) =>
      (request.Services[0]?.Spec as Sparse<ServiceSpec>)?.TaskTemplate?.ContainerSpec?.Mounts ?? [],
  );
  for (const mount of mounts) {
    const found = oneOff.paths.find(
      ({ volume }) => volume !== undefined && volume === mount?.Source,
    );
    if (
      found === undefined ||
      usual.some((one) => one?.Source === found.volume && one?.Target === mount?.Target)
    )
      continue;
    if (mount?.ReadOnly !== true || found.pathClass === 'data')
      throw new CliError(
        printable(
          `--volume would put ${found.path} in a volume that the service does not use: run "shoal compose up -d" first, or mount a copy from outside the project`,
        ),
      );
    if (found.pathClass === 'empty')
      context.err(
        `${printable(`Note: ${mount.Target ?? ''} shows the cluster's data of ${found.path}, not the local files`)}\n`,
      );
  }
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
