import { usageError } from '../../context.ts';
import { hostOptionLabelsOf, type HostOptionFlags } from './host-options.ts';
import { buildMode, type ModeFlags } from './mode.ts';
import { parseMount } from './mount.ts';
import { parsePublish } from './publish.ts';
import {
  containerFields,
  type Draft,
  draft,
  draftIfAny,
  given,
  healthFields,
  limitFields,
  maxPerNode,
  reservationFields,
  restartFields,
  rollbackFields,
  type TemplateFlags,
  updateDefaults,
  updateFields,
} from './template.ts';
import { parseEnv, parsePairs } from './shell-words.ts';

/** The unparsed flags of `service create`. A repeatable flag is a list of all its values. */
export interface ServiceFlags extends ModeFlags, TemplateFlags, HostOptionFlags {
  readonly name?: string;
  readonly publish?: readonly string[];
  readonly env?: readonly string[];
  readonly label?: readonly string[];
  readonly containerLabel?: readonly string[];
  readonly constraint?: readonly string[];
  readonly mount?: readonly string[];
}

/** The inputs of `service create`: its flags, image, arguments and environment. */
export interface ServiceCommandLine {
  readonly flags: ServiceFlags;
  readonly image: string;
  /** The arguments after the image name, which are passed to the container's entrypoint. */
  readonly args: readonly string[];
  /** The variables of `--env-file`; `--env` overrides them. */
  readonly fileEnv?: readonly string[] | undefined;
  readonly variable: (name: string) => string | undefined;
}

/**
 * Builds a service spec for the API. Fields without a flag are omitted, so that the daemon applies
 * its defaults.
 * @throws CliError with the exit code for usage, naming the flag.
 */
export function buildServiceSpec(line: ServiceCommandLine): Draft {
  const { flags, image } = line;
  if (image === '') throw usageError('the image is empty; give one such as nginx:1.27');
  return draft({
    Name: flags.name,
    Labels: parsePairs('--label', flags.label ?? []),
    TaskTemplate: draft({
      ContainerSpec: buildContainer(line),
      Resources: draftIfAny({
        Limits: limitFields(flags),
        Reservations: reservationFields(flags),
      }),
      RestartPolicy: restartFields(flags),
      Placement: draftIfAny({ Constraints: flags.constraint, MaxReplicas: maxPerNode(flags) }),
    }),
    Mode: buildMode(flags),
    UpdateConfig: given(updateFields(flags), (fields) => ({ ...updateDefaults, ...fields })),
    RollbackConfig: given(rollbackFields(flags), (fields) => ({ ...updateDefaults, ...fields })),
    EndpointSpec: {
      Mode: flags.endpointMode ?? 'vip',
      Ports: (flags.publish ?? []).flatMap(parsePublish),
    },
  });
}

function buildContainer({ flags, image, args, fileEnv, variable }: ServiceCommandLine): Draft {
  const env = [...(fileEnv ?? []), ...(flags.env ?? [])];
  const health = healthFields(flags);
  return draft({
    Image: image,
    Labels: draftIfAny({
      ...parsePairs('--container-label', flags.containerLabel ?? []),
      ...hostOptionLabelsOf(flags),
    }),
    Args: args.length === 0 ? undefined : args,
    Env: env.length === 0 ? undefined : parseEnv(env, variable),
    Mounts: given(flags.mount, (words) => words.map(parseMount)),
    Healthcheck: health === 'none' ? { Test: ['NONE'] } : health,
    ...containerFields(flags),
  });
}
