import { ShoalError } from '../../common/pure/errors.ts';
import { FieldTree } from './field-tree.ts';
import { isJsonObject, type JsonValue } from '../../common/pure/text/json.ts';

interface Unsupported {
  /** The field's path from the root of the body; `*` matches every element of an array. */
  readonly path: string;
  readonly when: (value: JsonValue) => boolean;
  /** True when the value is a known enum string, which the error may quote. */
  readonly isWord?: boolean;
}

/**
 * True when a value is non-empty. Clients send empty objects and arrays for options that the user
 * did not set.
 */
function isGiven(value: JsonValue): boolean {
  if (value === null || value === false || value === 0 || value === '') return false;
  if (Array.isArray(value)) return value.length > 0;
  return isJsonObject(value) ? Object.values(value).some(isGiven) : true;
}

function isThere(value: JsonValue): boolean {
  return value !== null;
}

function wordAt(path: string, ...words: readonly string[]): Unsupported {
  const when = (value: JsonValue): boolean => typeof value === 'string' && words.includes(value);
  return { path, when, isWord: true };
}

const container = 'TaskTemplate.ContainerSpec';

/**
 * The ServiceSpec fields of the Docker API that Shoal does not support. Remove a row when its
 * feature is added.
 */
const serviceRows: readonly Unsupported[] = [
  { path: 'Networks.*.DriverOpts', when: isGiven },
  { path: 'TaskTemplate.PluginSpec', when: isGiven },
  { path: 'TaskTemplate.NetworkAttachmentSpec', when: isGiven },
  wordAt('TaskTemplate.Runtime', 'plugin', 'attachment'),
  { path: 'TaskTemplate.Networks.*.DriverOpts', when: isGiven },
  { path: `${container}.Configs.*.Runtime`, when: isThere },
  { path: `${container}.Privileges.CredentialSpec`, when: isGiven },
  wordAt(`${container}.Mounts.*.Type`, 'npipe', 'cluster', 'image'),
  { path: `${container}.Mounts.*.BindOptions.ReadOnlyNonRecursive`, when: isGiven },
  { path: `${container}.Mounts.*.BindOptions.ReadOnlyForceRecursive`, when: isGiven },
  { path: `${container}.Mounts.*.ImageOptions`, when: isGiven },
  { path: `${container}.Mounts.*.ClusterOptions`, when: isGiven },
];

/** The unsupported fields of the cluster's Spec. */
const clusterRows: readonly Unsupported[] = [{ path: 'CAConfig.ExternalCAs', when: isGiven }];

const serviceTree = treeOf(serviceRows);
const clusterTree = treeOf(clusterRows);

/**
 * Rejects a ServiceSpec that uses an unsupported field.
 *
 * @throws ShoalError `notImplemented {field}`
 */
export function refuseUnsupportedService(spec: JsonValue): void {
  refuseFirst(serviceTree, spec);
}

/**
 * Rejects a cluster Spec that uses an unsupported field.
 *
 * @throws ShoalError `notImplemented {field}`
 */
export function refuseUnsupportedCluster(spec: JsonValue): void {
  refuseFirst(clusterTree, spec);
}

/**
 * Returns the error for an unsupported feature. `field` is an API field path or the name of a call.
 */
export function notSupportedYet(field: string, detail = ''): ShoalError {
  return new ShoalError('notImplemented', `${field}${detail} is not supported yet`, {
    fields: { field },
  });
}

interface Ranked extends Unsupported {
  readonly rank: number;
}

function treeOf(rows: readonly Unsupported[]): FieldTree<Ranked> {
  return new FieldTree(rows.map((row, rank) => [row.path, { ...row, rank }]));
}

/**
 * Throws for the unsupported field in `root` that is listed first in its table, if there is any.
 */
function refuseFirst(tree: FieldTree<Ranked>, root: JsonValue): void {
  let first: { readonly row: Ranked; readonly value: JsonValue } | undefined;
  tree.visit(root, (row, value) => {
    const isBefore = first === undefined || row.rank < first.row.rank;
    if (isBefore && row.when(value)) first = { row, value };
  });
  if (first === undefined) return;
  const { row, value } = first;
  throw notSupportedYet(
    row.path.replaceAll('.*', ''),
    row.isWord === true ? ` ${JSON.stringify(value)}` : '',
  );
}
