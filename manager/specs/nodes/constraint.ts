import { parseCidr, parseIpv4, subnetContains } from '../../../common/pure/net/ipv4.ts';
import { replacesLabel } from '../../../common/pure/labels/labels.ts';
import { nodeRoleName } from '../../../proto/gen/specs.ts';
import { normaliseArchitecture } from './architecture.ts';
import type { NodeRow } from '../../store/rows.ts';

/** A placement constraint such as `node.labels.zone==eu`. */
export interface Constraint {
  readonly key: string;
  readonly operator: '==' | '!=';
  readonly value: string;
}

const operators = ['==', '!='] as const;
const identityKeys: ReadonlySet<string> = new Set(['node.id', 'node.hostname', 'node.ip']);
const nodeLabelPrefix = 'node.labels.';
const engineLabelPrefix = 'engine.labels.';
const keyPattern = /^[a-z_][a-z0-9\-_.]+$/i;
/**
 * Valid constraint values: letters, digits and label punctuation, but no current or potential
 * operator character.
 */
const valuePattern = /^[a-z0-9:\-_\t\n\f\r .*()?+[\]\\^$|/]+$/i;

/** A parsed constraint, or swarm mode's error message for an invalid one. */
export type ParsedConstraint =
  | { readonly kind: 'constraint'; readonly constraint: Constraint }
  | { readonly kind: 'invalid'; readonly message: string };

/** Reads one constraint as swarm mode does (swarmkit manager/constraint). */
export function parseConstraint(text: string): ParsedConstraint {
  const operator = operators.find((candidate) => text.includes(candidate));
  if (operator === undefined) {
    return invalid(`constraint expected one operator from ${operators.join(', ')}`);
  }
  const at = text.indexOf(operator);
  const key = text.slice(0, at).trim();
  const value = text.slice(at + operator.length).trim();
  if (!keyPattern.test(key)) return invalid(`key '${key}' is invalid`);
  if (!valuePattern.test(value)) return invalid(`value '${value}' is invalid`);
  return { kind: 'constraint', constraint: { key, operator, value } };
}

function invalid(message: string): ParsedConstraint {
  return { kind: 'invalid', message };
}

/**
 * Returns a predicate for the nodes that satisfy a spec's constraints. An invalid constraint
 * matches no node.
 */
export function nodeMatcher(texts: readonly string[]): (node: NodeRow) => boolean {
  const parsed = texts.map(parseConstraint);
  const constraints: Constraint[] = [];
  for (const one of parsed) if (one.kind === 'constraint') constraints.push(one.constraint);
  const isReadable = constraints.length === parsed.length;
  return (node) => isReadable && matchesAll(constraints, node);
}

/** True when the node satisfies every constraint. An unknown key never matches. */
export function matchesAll(constraints: readonly Constraint[], node: NodeRow): boolean {
  return constraints.every((constraint) => matches(constraint, node));
}

/** The node's value for a constraint key; undefined for an unknown key. */
export function constraintValue(key: string, node: NodeRow): string | undefined {
  const lower = key.toLowerCase();
  return lower === 'node.ip' ? node.status.address : valuesOf(lower, key, node)?.[0];
}

/** The host names, ids, addresses and conflicting `LABEL=VALUE` pairs of the lost nodes whose place this node has taken in a restore. */
export function replacedBy({ spec }: NodeRow): readonly string[] {
  return spec.labels.get(replacesLabel)?.toLowerCase().split(',') ?? [];
}

function isInherited({ key, operator, value }: Constraint, node: NodeRow): boolean {
  const lower = key.toLowerCase();
  const isLabel = lower.startsWith(nodeLabelPrefix);
  if (operator !== '==' || !(isLabel || identityKeys.has(lower))) return false;
  const entry = isLabel ? `${lower.slice(nodeLabelPrefix.length)}=${value}` : value;
  return replacedBy(node).includes(entry.toLowerCase());
}

function matches(constraint: Constraint, node: NodeRow): boolean {
  const key = constraint.key.toLowerCase();
  if (node.spec.labels.has(replacesLabel) && isInherited(constraint, node)) return true;
  if (key === 'node.ip') return matchesAddress(constraint, node.status.address);
  const found = valuesOf(key, constraint.key, node);
  if (found === undefined) return false;
  const wanted = constraint.value.toLowerCase();
  const isEqual = found.some((value) => value.toLowerCase() === wanted);
  return isEqual === (constraint.operator === '==');
}

/**
 * Returns the node's values for a constraint key (any of them may match), or undefined for an
 * unknown key.
 */
function valuesOf(key: string, asWritten: string, node: NodeRow): readonly string[] | undefined {
  const description = node.status.description;
  switch (key) {
    case 'node.id':
      return [node.id];
    case 'node.hostname':
      return [description?.hostname ?? ''];
    case 'node.role':
      return [nodeRoleName(node.lifecycle.role)];
    case 'node.platform.os':
      return [description?.platform?.os ?? ''];
    case 'node.platform.arch': {
      const architecture = description?.platform?.architecture ?? '';
      return [architecture, normaliseArchitecture(architecture)];
    }
    default:
      return /^(?:node|engine)\.labels\../s.test(key) ? [labelValue(node, asWritten)] : undefined;
  }
}

/** Looks up a node or engine label, case-sensitively. A missing label counts as the empty string. */
export function labelValue(node: NodeRow, path: string): string {
  const lower = path.toLowerCase();
  if (lower.startsWith(nodeLabelPrefix)) {
    return node.spec.labels.get(path.slice(nodeLabelPrefix.length)) ?? '';
  }
  if (lower.startsWith(engineLabelPrefix)) {
    const labels = node.status.description?.engineLabels;
    return labels?.get(path.slice(engineLabelPrefix.length)) ?? '';
  }
  return '';
}

/**
 * Evaluates a `node.ip` constraint. A value that is not an address or a subnet never matches, with
 * either operator.
 */
function matchesAddress({ operator, value }: Constraint, address: string): boolean {
  const own = parseIpv4(address);
  const subnet = parseCidr(value);
  const isWithin = subnet !== undefined && own !== undefined && subnetContains(subnet, own);
  if (subnet !== undefined) return isWithin === (operator === '==');
  if (parseIpv4(value) === undefined && !value.includes(':')) return false;
  return (address.toLowerCase() === value.toLowerCase()) === (operator === '==');
}
