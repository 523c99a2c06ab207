import type { NetworkAttachment, ServiceSpec } from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { type DataKind, dataKinds } from '../../secret/render/data-kinds.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext } from '../../context.ts';
import { askList, findSwarmNetwork } from '../../resources.ts';
import { type FileReference, parseFileReference } from './file-reference.ts';
import { type NetworkReference, parseNetworkReference } from './network-reference.ts';
import { type Draft, given, merge } from './template.ts';

/**
 * The flags that refer to secrets, configs and networks: the plain ones of `create`, and the `-add`
 * and `-rm` pairs of `update`.
 */
export interface ReferenceFlags {
  readonly secret?: readonly string[];
  readonly secretAdd?: readonly string[];
  readonly secretRm?: readonly string[];
  readonly config?: readonly string[];
  readonly configAdd?: readonly string[];
  readonly configRm?: readonly string[];
  readonly network?: readonly string[];
  readonly networkAdd?: readonly string[];
  readonly networkRm?: readonly string[];
}

/** The changes to a service's secrets, configs and networks, with the ids that the API needs. */
export interface ReferenceChanges {
  readonly secrets: ListChange;
  readonly configs: ListChange;
  readonly networks: ListChange;
}

interface ListChange {
  readonly added: readonly Draft[];
  /** The names or ids of the objects to remove from the service. */
  readonly removed: readonly string[];
}

/**
 * Parses the flags, then asks the daemon for the ids of the objects that they name.
 * @throws CliError if a flag is malformed or an object does not exist.
 */
export async function resolveReferences(
  context: CommandContext,
  flags: ReferenceFlags,
  signal: AbortSignal,
): Promise<ReferenceChanges> {
  const secrets = parseAdded('--secret', [flags.secret, flags.secretAdd], parseFileReference);
  const configs = parseAdded('--config', [flags.config, flags.configAdd], parseFileReference);
  const networks = parseAdded(
    '--network',
    [flags.network, flags.networkAdd],
    parseNetworkReference,
  );
  return {
    secrets: {
      added: await resolveFiles(context, dataKinds.secret, secrets, signal),
      removed: flags.secretRm ?? [],
    },
    configs: {
      added: await resolveFiles(context, dataKinds.config, configs, signal),
      removed: flags.configRm ?? [],
    },
    networks: await resolveNetworks(context, networks, flags.networkRm ?? [], signal),
  };
}

type Words = readonly string[] | undefined;

function parseAdded<Reference>(
  flag: string,
  [plain, added]: readonly [plain: Words, added: Words],
  parse: (flag: string, text: string) => Reference,
): readonly Reference[] {
  return [
    ...(plain ?? []).map((text) => parse(flag, text)),
    ...(added ?? []).map((text) => parse(`${flag}-add`, text)),
  ];
}

/**
 * Resolves secret or config names to ids. It matches whole names only, because inspecting by name
 * would also accept a prefix of another object's id.
 */
async function resolveFiles(
  context: CommandContext,
  kind: DataKind,
  references: readonly FileReference[],
  signal: AbortSignal,
): Promise<readonly Draft[]> {
  if (references.length === 0) return [];
  const name = references.map(({ source }) => source);
  const found = await askList(context, kind.path, { name }, signal);
  const ids = new Map(found.map((each) => [each?.Spec?.Name ?? '', each?.ID ?? '']));
  return references.map(({ source, file }) => {
    const id = ids.get(source);
    if (id === undefined) throw new CliError(`${kind.noun} not found: ${printable(source)}`);
    return { File: file, [kind.idField]: id, [kind.nameField]: source };
  });
}

async function resolveNetworks(
  context: CommandContext,
  references: readonly NetworkReference[],
  removedNames: readonly string[],
  signal: AbortSignal,
): Promise<ListChange> {
  const added: Draft[] = [];
  for (const reference of references) {
    const network = await findSwarmNetwork(context, reference.Target, signal);
    // If the lookup failed, pass the name on, so that the daemon reports whether the network is
    // missing or has the wrong scope.
    added.push({ ...reference, Target: network?.Id || reference.Target });
  }
  const removed: string[] = [];
  for (const name of removedNames) {
    const network = await findSwarmNetwork(context, name, signal);
    if (network === undefined) throw new CliError(`network ${printable(name)} not found`);
    removed.push(network?.Id ?? '');
  }
  return { added, removed };
}

/**
 * Applies the changes to a service spec. Removals come first, so one update can replace a secret under the same target.
 * @throws CliError if the service would be attached to a network twice.
 */
export function applyReferences(spec: Sparse<ServiceSpec>, changes: ReferenceChanges): Draft {
  const template = spec?.TaskTemplate;
  const container = template?.ContainerSpec;
  const networks = editList(template?.Networks, changes.networks, (one) => [one.Target]);
  return merge(spec, {
    TaskTemplate: merge(template, {
      ContainerSpec: merge(container, {
        Secrets: editList(container?.Secrets, changes.secrets, (one) => [
          one.SecretName,
          one.SecretID,
        ]),
        Configs: editList(container?.Configs, changes.configs, (one) => [
          one.ConfigName,
          one.ConfigID,
        ]),
      }),
      Networks: given(networks, requireDistinct),
    }),
  });
}

/**
 * Applies removals, then additions, to a list in the spec. @returns `undefined` if the change is
 * empty.
 */
function editList<Item>(
  list: readonly Item[] | null | undefined,
  { added, removed }: ListChange,
  keysOf: (item: Item) => readonly Sparse<string>[],
): readonly (Item | Draft)[] | undefined {
  if (added.length === 0 && removed.length === 0) return undefined;
  const kept = (list ?? []).filter(
    (each) => !keysOf(each).some((key) => removed.includes(key ?? '')),
  );
  return [...kept, ...added];
}

function requireDistinct(networks: readonly Sparse<NetworkAttachment>[]): typeof networks {
  const targets = networks.map((network) => network?.Target ?? '');
  const twice = targets.find((target, index) => targets.indexOf(target) !== index);
  if (twice === undefined) return networks;
  throw new CliError(`service is already attached to network ${printable(twice)}`);
}
