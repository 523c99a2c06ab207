import { canonicalTag } from '../../../common/pure/images/image-reference.ts';
import { checkpointSecondsMax } from '../../../common/pure/stacks/checkpoint-limits.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import { plainRemote } from '../../../common/pure/stacks/git-remote.ts';
import { newStackOrigin, type StackOrigin } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { JsonValue } from '../../../common/pure/text/json.ts';
import type { ReleaseDependency, ReleaseGroup } from '../../../proto/http/release-request.ts';
import type { PlanNote, ReleaseOptions } from '../../../proto/http/stacks.ts';
import { refuseUnsupportedService } from '../../../proto/http/unsupported.ts';
import { readNetworkSpec } from './network-reader.ts';
import { readSecretInput } from './secret.ts';
import { readServiceSpec } from './service-spec-reader.ts';
import { previewSecondsMax } from '../../../common/pure/stacks/previews.ts';

/** Characters of one service's links, which are stored in its spec. */
const linksLengthMax = 65_536;
const roles = { member: 'member', hub: 'hub', guest: 'guest', required: 'required' } as const;

/** Services, networks, secrets or configs of one release. One change set starts it, and one prunes. */
const objectsMax = 200;
const checkpointModes = { required: 'required', auto: 'auto', off: 'off' } as const;
/** Characters of a service's name in the Compose file, and of all path classes together. */
const nameLengthMax = 255;
const pathClassesLengthMax = 16_384;
const originLengthMax = 1024;
const noteDigestsMax = 200;
const noteDigestLengthMax = 16;
const loginLengthMax = 16_384;
const timeoutSecondsMax = 86_400;

const conditions: Readonly<Record<string, ReleaseDependency['Condition']>> = {
  started: 'started',
  healthy: 'healthy',
  completed: 'completed',
};

/**
 * Reads a `DeployRequest`. An error in one spec becomes an error of the plan.
 *
 * @param describe puts an error into words
 * @throws ShoalError `invalidArgument`, `limitExceeded`
 */
export function readProject(body: JsonFields, describe: (error: ShoalError) => string): Project {
  const errors: PlanNote[] = [];
  const each = <Item>(list: string, read: (fields: JsonFields, name: string) => Item): Item[] =>
    namedChildren(body, list).flatMap((fields) => {
      const name = fields.text('Name');
      try {
        return [read(fields, name)];
      } catch (error) {
        if (!isShoalError(error)) throw error;
        const Message = describe(error);
        errors.push(
          list === 'Services' ? { Service: name, Message } : { Message: `${name}: ${Message}` },
        );
        return [];
      }
    });
  const names = new Set(namedChildren(body, 'Services').map((fields) => fields.text('Name')));
  if (names.size === 0) throw invalid('a release needs a service');
  const services = each('Services', (fields, name) => readService(fields, name, names));
  checkUnique(
    'Spec.Name',
    services.map(({ spec }) => spec.name.toLowerCase()),
  );
  const digests = body.texts('NoteDigests').filter(({ length }) => length <= noteDigestLengthMax);
  const idsByTag = (field: string): Map<string, string> =>
    new Map(body.children(field).map((image) => [image.text('Tag'), image.text('ID')]));
  return {
    services,
    networks: each('Networks', (fields, name) => {
      const spec = fields.child('Spec');
      return { name, spec: spec && readNetworkSpec(spec) };
    }),
    files: [...each('Secrets', fileReader('secret')), ...each('Configs', fileReader('config'))],
    externalVolumes: body.texts('ExternalVolumes'),
    prune: body.flag('Prune'),
    checkpoint: readCheckpointMode(body),
    updates: readUpdates(body.child('Updates')),
    names: readNames(body, 'Names'),
    timeoutSeconds: body.number('TimeoutSeconds'),
    checkpointLimits: {
      copyLimitMs: readMs(body, 'CheckpointTimeoutSeconds', checkpointSecondsMax) ?? 0,
      pauseLimitMs: readMs(body, 'CheckpointPauseSeconds', checkpointSecondsMax) ?? 0,
    },
    lifetimeMs: readMs(body, 'ExpiresSeconds', previewSecondsMax),
    lookups: body.text('Lookups'),
    ...readDataFrom(body.text('DataFrom')),
    allow: body.texts('Allow'),
    oneOff: readOneOff(body.child('OneOff'), names.size),
    origin: readOrigin(body.child('Origin')),
    noteDigests: digests.slice(0, noteDigestsMax),
    isForOneOff: body.flag('ForOneOff'),
    isNamedByFolder: body.flag('NamedByFolder'),
    pathClasses: readPathMap(body, 'PathClasses', pathClassesLengthMax),
    pathStates: readPathMap(body, 'PathStates', 8 * pathClassesLengthMax),
    preferredNodes: body.textMap('PreferredNodes'),
    pendingImages: idsByTag('PendingImages'),
    builtVersions: new Map(
      body
        .children('PendingImages')
        .map((one) => [canonicalTag(one.text('Tag')), one.text('Database')]),
    ),
    builtImages: idsByTag('BuiltImages'),
    pendingTrees: body.texts('PendingTrees'),
    errors,
  };
}

export function readCheckpointMode(body: JsonFields): Project['checkpoint'] {
  if (body.text('Checkpoint') === '') return undefined;
  return body.choice('Checkpoint', 'Checkpoint', checkpointModes, undefined);
}

function readUpdates(fields: JsonFields | undefined): Project['updates'] {
  if (fields === undefined) return undefined;
  const schedules = readPathMap(fields, 'Schedules', pathClassesLengthMax);
  return {
    Services: readNames(fields, 'Services', 'Updates.'),
    Schedules: Object.fromEntries(schedules),
    Checkpoint: readCheckpointMode(fields),
  };
}

function readNames(fields: JsonFields, key: string, path = ''): readonly string[] {
  const names = fields.texts(key);
  if (names.join().length <= objectsMax * (nameLengthMax + 1)) return names;
  throw new ShoalError('limitExceeded', `${path}${key} is too long`);
}

function readMs(body: JsonFields, key: string, secondsMax: number): number | undefined {
  const seconds = body.optionalCount(key);
  if (seconds === undefined) return undefined;
  if (seconds >= 1 && seconds <= secondsMax) return 1000 * seconds;
  throw invalid(`${key} must be from 1 to ${secondsMax}`);
}

function readOneOff(fields: JsonFields | undefined, services: number): Project['oneOff'] {
  if (fields === undefined) return undefined;
  if (services !== 1) throw invalid('a one-off has exactly one service');
  return {
    Name: fields.text('Name'),
    Detach: fields.flag('Detach'),
    Remove: fields.flag('Remove'),
  };
}

function namedChildren(body: JsonFields, list: string): JsonFields[] {
  const children = body.children(list);
  if (children.length > objectsMax)
    throw new ShoalError(
      'limitExceeded',
      `a release may have at most ${objectsMax} ${list.toLowerCase()}`,
    );
  const names = children.map((fields) => fields.text('Name'));
  if (names.some((name) => name === '' || name.length > nameLengthMax))
    throw invalid(`each of ${list} needs a Name of 1 to ${nameLengthMax} characters`);
  checkUnique(list, names);
  return children;
}

function checkUnique(what: string, names: readonly string[]): void {
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw invalid(`${what} has ${twice} twice`);
}

function readService(fields: JsonFields, name: string, names: ReadonlySet<string>): ProjectService {
  const json: JsonValue = fields.child('Spec')?.object ?? {};
  refuseUnsupportedService(json);
  const volumes = fields.child('Volumes');
  const dependsOn = fields.children('DependsOn').map((on) => ({
    Service: on.text('Service'),
    Condition: on.choice('Condition', 'condition', conditions, 'started'),
    Required: on.optionalFlag('Required') ?? true,
    Restart: on.flag('Restart'),
  }));
  const unknown = dependsOn.find(({ Service }) => !names.has(Service));
  if (unknown !== undefined)
    throw invalid(`it depends on ${unknown.Service}, which is no service of the project`);
  checkUnique(
    'DependsOn',
    dependsOn.map(({ Service }) => Service),
  );
  return {
    name,
    spec: withLogin(readServiceSpec(new JsonFields(json)), fields.text('RegistryAuth')),
    dependsOn,
    pull: fields.flag('Pull'),
    isBuilt: fields.flag('Built'),
    recreate: fields.flag('Recreate'),
    linkAliases: readNames(fields, 'LinkAliases'),
    groupFacts: readGroup(fields.child('Group')),
    variableFacts: readVariables(fields.child('Variables')),
    volumeFacts: volumes && {
      isDeclared: volumes.flag('Declared'),
      decideOrder: volumes.flag('DecideOrder'),
      dataCopies: volumes.texts('DataCopies'),
      databases: new Map(
        volumes.children('Databases').map((one) => [one.text('Volume'), one.text('Name')]),
      ),
    },
  };
}

function readVariables(fields: JsonFields | undefined): ProjectService['variableFacts'] {
  return (
    fields && {
      Digests: Object.fromEntries(fields.textMap('Digests')),
      Unset: fields.children('Unset').map((one) => ({
        Name: one.text('Name'),
        Key: one.text('Key'),
        Default: one.text('Default'),
        Bare: one.flag('Bare'),
      })),
      Files: Object.fromEntries(fields.textMap('Files')),
      MissingFiles: fields.texts('MissingFiles'),
      DotenvFiles: fields.texts('DotenvFiles'),
    }
  );
}

function withLogin(spec: ServiceSpec, registryAuth: string): ServiceSpec {
  const { task } = spec;
  if (registryAuth === '' || task?.container === undefined) return spec;
  // The value becomes a header of a request to the engine.
  if (registryAuth.length > loginLengthMax || !/^[\w+/=-]+$/.test(registryAuth))
    throw invalid(`RegistryAuth must be base64 of at most ${loginLengthMax} characters`);
  return { ...spec, task: { ...task, container: { ...task.container, registryAuth } } };
}

function fileReader(
  kind: FileKind,
): (fields: JsonFields, name: string) => Project['files'][number] {
  return (fields, name) => {
    if (!fields.has('Data')) return { kind, name };
    const Templating = { Name: fields.text('Templating') };
    const Labels = Object.fromEntries(fields.textMap('Labels'));
    const spec = new JsonFields({ Name: name, Data: fields.text('Data'), Labels, Templating });
    return { kind, name, input: readSecretInput(spec) };
  };
}

function readOrigin(fields: JsonFields | undefined): StackOrigin | undefined {
  if (fields === undefined) return undefined;
  const remote = fields.text('Remote');
  const path = fields.text('Path');
  const commit = fields.text('Commit');
  if (remote.length + path.length > originLengthMax)
    throw new ShoalError('limitExceeded', `Origin may have at most ${originLengthMax} characters`);
  if (!/^[\da-f]{0,64}$/.test(commit)) throw invalid('Origin.Commit must be the hash of a commit');
  const isDirty = fields.flag('Dirty');
  return newStackOrigin({ remote: plainRemote(remote), path, commit, isDirty });
}

function readPathMap(
  body: JsonFields,
  key: string,
  lengthMax: number,
): ReadonlyMap<string, string> {
  const map = body.textMap(key);
  if ([...map].flat().join('').length <= lengthMax) return map;
  throw new ShoalError('limitExceeded', `${key} may have at most ${lengthMax} characters`);
}

/** @throws ShoalError `invalidArgument` */
export function readReleaseOptions(body: JsonFields): ReleaseOptions {
  const TimeoutSeconds = body.number('TimeoutSeconds');
  if (TimeoutSeconds < 0 || TimeoutSeconds > timeoutSecondsMax)
    throw invalid(`the timeout must be between 0 and ${timeoutSecondsMax} seconds`);
  const states = { data: 'data', empty: 'empty', missing: 'missing' } as const;
  const HostPaths = body.children('HostPaths').map((one) => ({
    Path: one.text('Path'),
    Node: one.text('Node'),
    State: one.choice('State', 'state', states, 'missing'),
  }));
  return { Answers: body.texts('Answers'), HostPaths, Basis: body.text('Basis'), TimeoutSeconds };
}

/** @throws ShoalError `invalidArgument`, `limitExceeded` */
function readGroup(fields: JsonFields | undefined): ReleaseGroup | undefined {
  if (fields === undefined) return undefined;
  const Links = fields.children('Links').map((link) => ({
    Key: link.text('Key'),
    Network: link.text('Network'),
    Role: link.choice('Role', 'role', roles, 'member'),
    Reason: link.text('Reason'),
  }));
  if (Links.some(({ Key }) => Key === '')) throw invalid('each of Group.Links needs a Key');
  if (JSON.stringify(Links).length > linksLengthMax)
    throw new ShoalError(
      'limitExceeded',
      `Group.Links may have at most ${linksLengthMax} characters`,
    );
  return { Links, Constraints: fields.texts('Constraints'), Volumes: fields.texts('Volumes') };
}

/** The id is no field of its own, because a manager that ignored it would copy the current data. */
function readDataFrom(text: string): Pick<Project, 'dataFrom' | 'dataAt'> {
  const [, dataFrom = text, at = ''] = /^(.+)@(.+)$/.exec(text) ?? [];
  return { dataFrom, dataAt: at.includes(':') ? at : at.toLowerCase() };
}
