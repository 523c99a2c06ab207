import { bareValue } from '../../../../common/pure/text/text.ts';
import type {
  ContainerSpec,
  EndpointSpec,
  Healthcheck,
  Labels,
  Mount,
  Placement,
  Port,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
} from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { usageError } from '../../context.ts';
import { hostOptionLabelsOf, type HostOptionFlags } from './host-options.ts';
import { editMode } from './mode.ts';
import { parseMount } from './mount.ts';
import { parsePublish } from './publish.ts';
import {
  containerFields,
  type Draft,
  draftIfAny,
  given,
  healthFields,
  limitFields,
  maxPerNode,
  merge,
  reservationFields,
  restartFields,
  rollbackFields,
  type TemplateFlags,
  updateDefaults,
  updateFields,
} from './template.ts';
import { parseEnv, parsePairs, splitWords } from './shell-words.ts';
import { nextCount } from '../../../../common/pure/text/wide-integer.ts';

/** The unparsed flags of `service update`. A repeatable flag is a list of all its values. */
export interface EditFlags extends TemplateFlags, HostOptionFlags {
  readonly image?: string;
  readonly args?: string;
  /** Replace the tasks even if their spec does not change. */
  readonly force?: boolean;
  readonly replicas?: string;
  readonly maxConcurrent?: string;
  readonly envAdd?: readonly string[];
  readonly envRm?: readonly string[];
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
  readonly containerLabelAdd?: readonly string[];
  readonly containerLabelRm?: readonly string[];
  readonly constraintAdd?: readonly string[];
  readonly constraintRm?: readonly string[];
  readonly mountAdd?: readonly string[];
  readonly mountRm?: readonly string[];
  readonly publishAdd?: readonly string[];
  readonly publishRm?: readonly string[];
}

/** The inputs of `service update`: its flags, env files and environment. */
export interface EditCommandLine {
  readonly flags: EditFlags;
  /** The variables of `--env-file`; `--env-add` overrides them. */
  readonly fileEnv?: readonly string[] | undefined;
  readonly variable: (name: string) => string | undefined;
}

/**
 * Applies the flags of `service update` to a spec from the API. All other fields are preserved,
 * including those that this CLI does not know. As in the Docker CLI, removing something that is
 * absent is not an error.
 * @throws CliError with the exit code for usage, naming the flag.
 */
export function editServiceSpec(spec: Sparse<ServiceSpec>, line: EditCommandLine): Draft {
  const { flags } = line;
  return merge(spec, {
    Labels: editPairs('label', spec?.Labels, flags.labelAdd, flags.labelRm),
    TaskTemplate: editTemplate(spec?.TaskTemplate, line, hostOptionLabelsOf(flags, spec)),
    Mode: editMode(spec?.Mode, flags),
    UpdateConfig: editPolicy(spec?.UpdateConfig, updateFields(flags)),
    RollbackConfig: editPolicy(spec?.RollbackConfig, rollbackFields(flags)),
    EndpointSpec: editEndpoint(spec?.EndpointSpec, flags),
  });
}

function editTemplate(
  template: Sparse<TaskSpec>,
  line: EditCommandLine,
  options: Draft | undefined,
): Draft | undefined {
  const { flags } = line;
  const resources = template?.Resources;
  const limit = given(limitFields(flags), (fields) => merge(resources?.Limits, fields));
  const reservation = given(reservationFields(flags), (fields) =>
    merge(resources?.Reservations, fields),
  );
  const hasResources = limit !== undefined || reservation !== undefined;
  const forced = nextCount(template?.ForceUpdate);
  return merge(template, {
    ContainerSpec: editContainer(template?.ContainerSpec, line, options),
    Resources: hasResources
      ? merge(resources, { Limits: limit, Reservations: reservation })
      : undefined,
    RestartPolicy: given(restartFields(flags), (fields) => merge(template?.RestartPolicy, fields)),
    Placement: editPlacement(template?.Placement, flags),
    ForceUpdate: flags.force === true ? forced : undefined,
  });
}

function editContainer(
  container: Sparse<ContainerSpec>,
  line: EditCommandLine,
  options: Draft | undefined,
): Draft {
  const { flags } = line;
  const labels = container?.Labels;
  const edited = editPairs(
    'container-label',
    labels,
    flags.containerLabelAdd,
    flags.containerLabelRm,
  );
  return merge(container, {
    Image: flags.image,
    Args: given(flags.args, (text) => splitWords('--args', text)),
    Labels: options === undefined ? edited : merge(edited ?? labels, options),
    Env: editEnv(container?.Env ?? [], line),
    Mounts: editMounts(container?.Mounts ?? [], flags),
    Healthcheck: editHealth(container?.Healthcheck, flags),
    ...containerFields(flags),
  });
}

/** Applies `--<flag>-add` and `--<flag>-rm` to `pairs`; undefined if neither was given. */
export function editPairs(
  flag: string,
  pairs: Sparse<Labels>,
  added: readonly string[] | undefined,
  removed: readonly string[] | undefined,
): Draft | undefined {
  if (added === undefined && removed === undefined) return undefined;
  const edited = { ...pairs, ...parsePairs(`--${flag}-add`, added ?? []) };
  return Object.fromEntries(Object.entries(edited).filter(([key]) => !isAmong(removed, key)));
}

/** A stored name may have a carriage return or a byte order mark, which arguments lose. */
function isAmong(typed: readonly string[] | undefined, stored: string): boolean {
  return typed?.includes(bareValue(stored)) === true;
}

function editEnv(
  env: readonly string[],
  { flags, fileEnv, variable }: EditCommandLine,
): readonly string[] | undefined {
  const added = [...(fileEnv ?? []), ...(flags.envAdd ?? [])];
  if (added.length === 0 && flags.envRm === undefined) return undefined;
  const values = new Map<string, string>();
  for (const word of [...env, ...parseEnv(added, variable)]) {
    values.set(word.split('=', 1)[0] ?? '', word);
  }
  for (const name of values.keys()) if (isAmong(flags.envRm, name)) values.delete(name);
  return [...values.values()];
}

function editMounts(
  mounts: readonly Sparse<Mount>[],
  flags: EditFlags,
): readonly Sparse<Mount>[] | undefined {
  if (flags.mountAdd === undefined && flags.mountRm === undefined) return undefined;
  const byTarget = new Map<string, Sparse<Mount>>(
    mounts.map((mount) => [mount?.Target ?? '', mount]),
  );
  for (const mount of (flags.mountAdd ?? []).map(parseMount)) byTarget.set(mount.Target, mount);
  for (const target of byTarget.keys()) if (isAmong(flags.mountRm, target)) byTarget.delete(target);
  return [...byTarget.values()];
}

/**
 * Applies the health check flags. Setting any `--health-*` flag re-enables a check that was
 * disabled.
 */
function editHealth(health: Sparse<Healthcheck>, flags: EditFlags): Draft | undefined {
  const fields = healthFields(flags);
  if (fields === 'none') return { Test: ['NONE'] };
  if (fields === undefined) return undefined;
  const isOff = health?.Test?.[0] === 'NONE';
  return merge(isOff ? {} : health, fields);
}

function editPlacement(placement: Sparse<Placement>, flags: EditFlags): Draft | undefined {
  const MaxReplicas = maxPerNode(flags);
  const isConstrained = flags.constraintAdd !== undefined || flags.constraintRm !== undefined;
  if (!isConstrained && MaxReplicas === undefined) return undefined;
  const constraints = [...(placement?.Constraints ?? []), ...(flags.constraintAdd ?? [])];
  const left = [...new Set(constraints)].filter((each) => !isAmong(flags.constraintRm, each));
  return merge(placement, { Constraints: isConstrained ? left : undefined, MaxReplicas });
}

function editPolicy(policy: Sparse<UpdateConfig>, fields: Draft | undefined): Draft | undefined {
  return given(fields, (changed) => merge(policy ?? updateDefaults, changed));
}

function editEndpoint(endpoint: Sparse<EndpointSpec>, flags: EditFlags): Draft | undefined {
  const Ports = editPorts(endpoint?.Ports ?? [], flags);
  return given(draftIfAny({ Mode: flags.endpointMode, Ports }), (fields) =>
    merge(endpoint, fields),
  );
}

function editPorts(
  before: readonly Sparse<Port>[],
  flags: EditFlags,
): readonly Sparse<Port>[] | undefined {
  if (flags.publishAdd === undefined && flags.publishRm === undefined) return undefined;
  const removed = (flags.publishRm ?? []).map(parseRemovedPort);
  const ports = before.filter((port) => !removed.some((each) => isSamePort(each, port)));
  const added = (flags.publishAdd ?? []).flatMap(parsePublish);
  const kept = ports.filter((port) => !added.some((each) => isReplacedBy(port, each)));
  return [...kept, ...added];
}

interface RemovedPort {
  readonly target: number;
  readonly protocol: string;
}

function parseRemovedPort(text: string): RemovedPort {
  const match = /^(\d{1,5})(?:\/(tcp|udp|sctp))?$/i.exec(text);
  if (match === null) {
    throw usageError(`--publish-rm "${text}" is not a target port; give one such as 80 or 53/udp`);
  }
  return { target: Number(match[1]), protocol: match[2]?.toLowerCase() ?? 'tcp' };
}

/**
 * Matches a port for `--publish-rm`. As in the Docker CLI, it compares the target port and
 * protocol.
 */
function isSamePort(removed: RemovedPort, port: Sparse<Port>): boolean {
  return port?.TargetPort === removed.target && protocolOf(port) === removed.protocol;
}

/**
 * True when an added port has the same published port and protocol as an existing one, and so
 * replaces it.
 */
function isReplacedBy(port: Sparse<Port>, added: Port): boolean {
  return (
    added.PublishedPort !== undefined &&
    port?.PublishedPort === added.PublishedPort &&
    protocolOf(port) === added.Protocol
  );
}

function protocolOf(port: Sparse<Port>): string {
  return port?.Protocol || 'tcp';
}
