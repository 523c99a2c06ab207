import { bareValue } from '../../../common/pure/text.ts';
import { at, type Json, listAt, numberAt, textAt } from '../../render/json-fields.ts';
import { usageError } from '../context.ts';
import { hostOptionLabelsOf, type HostOptionFlags } from './host-options.ts';
import { editMode } from './mode.ts';
import { parseMount } from './mount.ts';
import { parsePublish, type PortSpec } from './publish.ts';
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
import { nextCount } from '../../../common/pure/wide-integer.ts';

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
export function editServiceSpec(spec: Json, line: EditCommandLine): Json {
  const { flags } = line;
  return merge(spec, {
    Labels: editPairs('label', at(spec, 'Labels'), flags.labelAdd, flags.labelRm),
    TaskTemplate: editTemplate(at(spec, 'TaskTemplate'), line, hostOptionLabelsOf(flags, spec)),
    Mode: editMode(at(spec, 'Mode'), flags),
    UpdateConfig: editPolicy(at(spec, 'UpdateConfig'), updateFields(flags)),
    RollbackConfig: editPolicy(at(spec, 'RollbackConfig'), rollbackFields(flags)),
    EndpointSpec: editEndpoint(at(spec, 'EndpointSpec'), flags),
  });
}

function editTemplate(
  template: Json,
  line: EditCommandLine,
  options: Draft | undefined,
): Draft | undefined {
  const { flags } = line;
  const resources = at(template, 'Resources');
  const limit = given(limitFields(flags), (fields) => merge(at(resources, 'Limits'), fields));
  const reservation = given(reservationFields(flags), (fields) =>
    merge(at(resources, 'Reservations'), fields),
  );
  const hasResources = limit !== undefined || reservation !== undefined;
  const forced = nextCount(at(template, 'ForceUpdate'));
  return merge(template, {
    ContainerSpec: editContainer(at(template, 'ContainerSpec'), line, options),
    Resources: hasResources
      ? merge(resources, { Limits: limit, Reservations: reservation })
      : undefined,
    RestartPolicy: given(restartFields(flags), (fields) =>
      merge(at(template, 'RestartPolicy'), fields),
    ),
    Placement: editPlacement(at(template, 'Placement'), flags),
    ForceUpdate: flags.force === true ? forced : undefined,
  });
}

function editContainer(container: Json, line: EditCommandLine, options: Draft | undefined): Draft {
  const { flags } = line;
  const labels = at(container, 'Labels');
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
    Env: editEnv(listAt(container, 'Env'), line),
    Mounts: editMounts(listAt(container, 'Mounts'), flags),
    Healthcheck: editHealth(at(container, 'Healthcheck'), flags),
    ...containerFields(flags),
  });
}

/** Applies `--<flag>-add` and `--<flag>-rm` to `pairs`; undefined if neither was given. */
export function editPairs(
  flag: string,
  pairs: Json,
  added: readonly string[] | undefined,
  removed: readonly string[] | undefined,
): Draft | undefined {
  if (added === undefined && removed === undefined) return undefined;
  const edited = { ...(pairs as Draft | undefined), ...parsePairs(`--${flag}-add`, added ?? []) };
  return Object.fromEntries(Object.entries(edited).filter(([key]) => !isAmong(removed, key)));
}

/** A stored name may have a carriage return or a byte order mark, which arguments lose. */
function isAmong(typed: readonly string[] | undefined, stored: string): boolean {
  return typed?.includes(bareValue(stored)) === true;
}

function editEnv(
  env: readonly Json[],
  { flags, fileEnv, variable }: EditCommandLine,
): readonly Json[] | undefined {
  const added = [...(fileEnv ?? []), ...(flags.envAdd ?? [])];
  if (added.length === 0 && flags.envRm === undefined) return undefined;
  const values = new Map<string, Json>();
  for (const word of [...env, ...parseEnv(added, variable)]) {
    values.set(String(word).split('=', 1)[0] ?? '', word);
  }
  for (const name of values.keys()) if (isAmong(flags.envRm, name)) values.delete(name);
  return [...values.values()];
}

function editMounts(mounts: readonly Json[], flags: EditFlags): readonly Json[] | undefined {
  if (flags.mountAdd === undefined && flags.mountRm === undefined) return undefined;
  const byTarget = new Map<string, Json>(mounts.map((mount) => [textAt(mount, 'Target'), mount]));
  for (const mount of (flags.mountAdd ?? []).map(parseMount)) byTarget.set(mount.Target, mount);
  for (const target of byTarget.keys()) if (isAmong(flags.mountRm, target)) byTarget.delete(target);
  return [...byTarget.values()];
}

/**
 * Applies the health check flags. Setting any `--health-*` flag re-enables a check that was
 * disabled.
 */
function editHealth(health: Json, flags: EditFlags): Draft | undefined {
  const fields = healthFields(flags);
  if (fields === 'none') return { Test: ['NONE'] };
  if (fields === undefined) return undefined;
  const isOff = listAt(health, 'Test')[0] === 'NONE';
  return merge(isOff ? {} : health, fields);
}

function editPlacement(placement: Json, flags: EditFlags): Draft | undefined {
  const MaxReplicas = maxPerNode(flags);
  const isConstrained = flags.constraintAdd !== undefined || flags.constraintRm !== undefined;
  if (!isConstrained && MaxReplicas === undefined) return undefined;
  const constraints = [...listAt(placement, 'Constraints'), ...(flags.constraintAdd ?? [])];
  const left = [...new Set(constraints)].filter(
    (each) => !isAmong(flags.constraintRm, String(each)),
  );
  return merge(placement, { Constraints: isConstrained ? left : undefined, MaxReplicas });
}

function editPolicy(policy: Json, fields: Draft | undefined): Draft | undefined {
  return given(fields, (changed) => merge(policy ?? updateDefaults, changed));
}

function editEndpoint(endpoint: Json, flags: EditFlags): Draft | undefined {
  const Ports = editPorts(listAt(endpoint, 'Ports'), flags);
  return given(draftIfAny({ Mode: flags.endpointMode, Ports }), (fields) =>
    merge(endpoint, fields),
  );
}

function editPorts(before: readonly Json[], flags: EditFlags): readonly Json[] | undefined {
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
function isSamePort(removed: RemovedPort, port: Json): boolean {
  return numberAt(port, 'TargetPort') === removed.target && protocolOf(port) === removed.protocol;
}

/**
 * True when an added port has the same published port and protocol as an existing one, and so
 * replaces it.
 */
function isReplacedBy(port: Json, added: PortSpec): boolean {
  return (
    added.PublishedPort !== undefined &&
    numberAt(port, 'PublishedPort') === added.PublishedPort &&
    protocolOf(port) === added.Protocol
  );
}

function protocolOf(port: Json): string {
  return textAt(port, 'Protocol') || 'tcp';
}
