// Which stored variables apply to a stack, and which of them its services have.
import { digestLength } from '../../../common/pure/stacks/variables.ts';
import { Table, type VariableRecord } from '../../../proto/gen/objects.ts';
import type { VariableInfo } from '../../../proto/http/variables.ts';
import { isMember, keptReleases, latestRelease, partsOf, serviceOfPart } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { hashOfText, type Naming } from '../plan/objects.ts';

export type Hasher = Pick<Naming, 'sha256'>;

export function digestOf(hasher: Hasher, value: string): string {
  return hashOfText(hasher, value).slice(0, digestLength);
}

export function ownValues(view: StoreView, name: string): ReadonlyMap<string, string> {
  return view.row(Table.variableSets, name)?.spec.values ?? new Map();
}

/** What the deployed services were made from, by their names in the Compose file. */
export function deployedRecords(
  view: StoreView,
  name: string,
): ReadonlyMap<string, VariableRecord> {
  const stack = view.row(Table.stacks, name);
  const records = new Map<string, VariableRecord>();
  for (const part of (stack ? keptReleases(stack.releases) : []).flatMap((one) =>
    partsOf(view, one),
  )) {
    if (part.variables && serviceOfPart(view, part)) records.set(part.spec.name, part.variables);
    else if (isMember(part)) records.delete(part.spec.name);
  }
  return records;
}

/**
 * The longest pattern that matches a preview, or an empty text. A stack that `stack keep` has made of a preview keeps its pattern.
 * @param asPreview true if a new stack is to become a preview
 */
function patternOf(view: StoreView, name: string, asPreview: boolean): string {
  const stack = view.row(Table.stacks, name);
  const isPreview = latestRelease(stack) ? stack?.releases.preview !== undefined : asPreview;
  if (!isPreview)
    return (
      deployedRecords(view, name)
        .values()
        .find(({ pattern }) => pattern !== '')?.pattern ?? ''
    );
  const patterns = Array.from({ length: name.length + 1 }, (_, at) => `${name.slice(0, at)}*`);
  return patterns.findLast((one) => view.row(Table.variableSets, one)) ?? '';
}

export function storedFor(
  view: StoreView,
  name: string,
  asPreview = false,
): { readonly pattern: string; readonly values: ReadonlyMap<string, string> } {
  const pattern = patternOf(view, name, asPreview);
  return { pattern, values: new Map([...ownValues(view, pattern), ...ownValues(view, name)]) };
}

/** The variables of a stack or a pattern, by name. Those of a pattern are compared with all its previews. */
export function variableStates(view: StoreView, hasher: Hasher, set: string): VariableInfo[] {
  const { pattern, values } = storedFor(view, set);
  const stacks = set.endsWith('*')
    ? view.rows(Table.stacks).flatMap(({ id }) => (patternOf(view, id, false) === set ? id : []))
    : [set];
  const all = stacks.flatMap((stack) =>
    [...deployedRecords(view, stack).values()].map((record) => ({ ...record, stack })),
  );
  const names = new Set([...values.keys(), ...all.flatMap(({ stored }) => stored)]);
  return [...names].sort().flatMap((Name): VariableInfo | [] => {
    const records = all.filter(({ stack }) => stack === set || !ownValues(view, stack).has(Name));
    const deployed = records.flatMap(({ digests }) => digests.get(Name) ?? []);
    const value = values.get(Name);
    if (value === undefined)
      return deployed.some(Boolean) ? { Stack: set, Name, State: 'removed' } : [];
    const Stack = ownValues(view, set).has(Name) ? set : pattern;
    const digest = digestOf(hasher, value);
    if (deployed.length > 0)
      return {
        Stack,
        Name,
        State: deployed.every((one) => one === digest) ? 'deployed' : 'waiting',
      };
    const wasOffered = records.length > 0 && records.every(({ stored }) => stored.includes(Name));
    return wasOffered
      ? { Stack, Name, State: 'unused' }
      : { Stack, Name, State: 'waiting', New: true };
  });
}
