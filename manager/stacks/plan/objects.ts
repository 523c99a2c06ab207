// The networks, secrets, configs and external volumes of a plan.
import type { Project } from '../../../proto/ports/stack-api.ts';
import { concatBytes, equalBytes } from '../../../common/pure/text/bytes.ts';
import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import {
  encodeSecretSpec,
  newNetworkSpec,
  type FileReference,
  type NetworkSpec,
} from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { mayMount } from '../../volumes/rules/users.ts';
import { managedLabel, servicesOfStack, stackOf } from '../rules/stack.ts';
import { allNetworks, createNetworkChange } from '../../controlapi/networks/network.ts';
import { createSecretChange } from '../../controlapi/secrets/secret.ts';
import type { PlanDraft } from './draft.ts';
import { isStored } from '../data/rules/data-record.ts';

export interface Naming {
  readonly newId: () => string;
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  /** The stack's secret key. */
  readonly key: Uint8Array;
}

/** The stored object for each file of a request, by `<kind>/<name>`. A file with an error has none. */
export type StoredFiles = ReadonlyMap<string, Pick<FileReference, 'id' | 'name'> | undefined>;

export const fileTables: Readonly<Record<FileKind, typeof Table.secrets | typeof Table.configs>> = {
  secret: Table.secrets,
  config: Table.configs,
};

/** Characters of a file's name that precede the hash, so that the whole fits 64. */
const stemLength = 47;
const hashBytes = 8;

/** Creates the missing networks. Returns the names of those that could not be created. */
export function planNetworks(
  draft: PlanDraft,
  project: Pick<Project, 'networks'>,
  naming: Naming,
): Set<string> {
  const unusable = new Set<string>();
  // A network that names its subnet goes first, so that no other network takes that subnet.
  const isFree = ({ spec }: Project['networks'][number]): number => (spec?.subnet ? 0 : 1);
  for (const { name, spec } of project.networks.toSorted((a, b) => isFree(a) - isFree(b))) {
    const found = allNetworks(draft.view).find(
      (row) => row.spec.name.toLowerCase() === name.toLowerCase(),
    );
    if (found !== undefined) {
      if (spec !== undefined) checkNetwork(draft, found.spec, spec);
      continue;
    }
    const wanted = spec
      ? { ...spec, name, labels: ownLabels(draft, spec.labels) }
      : newNetworkSpec({ name, driver: 'overlay', attachable: true });
    const id = asId<'network'>(naming.newId());
    if (
      !draft.create({ Kind: 'network', Name: name }, (view) =>
        createNetworkChange(view, id, wanted),
      )
    )
      unusable.add(name);
  }
  return unusable;
}

function ownLabels(draft: PlanDraft, labels: ReadonlyMap<string, string>): Map<string, string> {
  return new Map([...labels, [stackNamespaceLabel, draft.stack], [managedLabel, 'true']]);
}

function checkNetwork(draft: PlanDraft, found: NetworkSpec, wanted: NetworkSpec): void {
  const { name } = found;
  if (stackOf(found) !== draft.stack) {
    const Message = `the network ${name} exists outside this stack: declare it as external, or give it another name`;
    draft.errors.push({ Message });
    return;
  }
  if (wanted.labels.entries().some(([key, value]) => found.labels.get(key) !== value)) {
    const Message = `the network ${name} keeps its old labels, because a network cannot be changed: to apply the new ones, give it a new name`;
    draft.warnings.push({ Message });
  }
  const options = new Set([...found.driverOptions.keys(), ...wanted.driverOptions.keys()]);
  const changed = [
    ...(['driver', 'internal'] as const).filter((key) => found[key] !== wanted[key]),
    ...(['subnet', 'gateway', 'ipRange'] as const).filter(
      (key) => wanted[key] !== '' && found[key] !== wanted[key],
    ),
    ...[...options].filter((key) => found.driverOptions.get(key) !== wanted.driverOptions.get(key)),
  ];
  if (changed.length === 0) return;
  const Message = `the network ${name} exists with other settings (${changed.join(', ')}), and a network cannot be changed: give it a new name`;
  draft.errors.push({ Message });
}

/** Finds or creates the secrets and configs. */
export function planFiles(draft: PlanDraft, project: Project, naming: Naming): StoredFiles {
  return new Map(
    project.files.map((file) => [`${file.kind}/${file.name}`, planFile(draft, file, naming)]),
  );
}

/** @param isNamed true if the input already has its stored name and labels */
export function planFile(
  draft: PlanDraft,
  { kind, name, input }: Project['files'][number],
  naming: Naming,
  isNamed = false,
): Pick<FileReference, 'id' | 'name'> | undefined {
  const fail = (Message: string): undefined => void draft.errors.push({ Message });
  if (input === undefined) {
    const [row] = draft.view.named(fileTables[kind], name);
    if (row !== undefined) return { id: row.id, name: row.spec.name };
    return fail(`the external ${kind} ${name} does not exist: run "shoal ${kind} create"`);
  }
  const { data } = input;
  const described = { ...input.spec, name, labels: ownLabels(draft, input.spec.labels) };
  const stem = name.replaceAll(/[^\w.-]/g, '-').replace(/^[_.-]+/, '') || kind;
  const hash = keyedHash(naming, [encodeSecretSpec(described), data]);
  const spec = isNamed
    ? input.spec
    : { ...described, name: `${stem.slice(0, stemLength)}-${hash}` };
  const [row] = draft.view.named(fileTables[kind], spec.name);
  if (row !== undefined) {
    const isSame = equalBytes(row.content.data, data) && row.spec.templating === spec.templating;
    if (isSame) return { id: row.id, name: row.spec.name };
    return fail(`the ${kind} ${spec.name} exists with other content: remove it`);
  }
  const id = naming.newId();
  const isCreated = draft.create({ Kind: kind, Name: name }, (view) =>
    createSecretChange(view, kind, id, { spec, data, mayBeEmpty: true }),
  );
  return isCreated ? { id, name: spec.name } : undefined;
}

/** Without the key, a name does not even confirm a guess of the content. The hashed text has a fixed length, so it cannot be extended. */
function keyedHash({ key, sha256 }: Naming, parts: readonly Uint8Array[]): string {
  const digest = sha256(concatBytes([key, ...parts.map((part) => sha256(part))]));
  return digest.subarray(0, hashBytes).toHex();
}

export function hashOfText({ sha256 }: Pick<Naming, 'sha256'>, text: string): string {
  return sha256(new TextEncoder().encode(text)).subarray(0, hashBytes).toHex();
}

/** Asks about each external volume that no node has. The engine creates it when a task mounts it. */
export function planExternalVolumes(draft: PlanDraft, { externalVolumes }: Project): void {
  const { view, stack } = draft;
  const services = servicesOfStack(view, stack);
  for (const name of externalVolumes) {
    const exists =
      isStored(view, name) ||
      view
        .nodes()
        .some(({ status }) => status.description?.volumes?.deviceVolumes.includes(name)) ||
      services.some((service) => mayMount(service, name));
    const Text = `No node has the external volume ${name}, so its services would start with an empty one.`;
    if (!exists) draft.ask(`volume/${name}`, Text);
  }
}
