// The rules of `shoal env generate`.
import type { Entropy } from '../../../common/ports/entropy.ts';
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { checkVariables, hasValue } from '../../../common/pure/stacks/variables.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { VariableGeneration } from '../../../proto/http/variables.ts';
import { dataRecord } from '../data/rules/data-record.ts';
import { environmentOf } from './rules/given-variables.ts';
import { latestRelease, partsOf, servicesOfStack } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { deployedRecords, ownValues, storedFor } from './stored.ts';

const alphabet = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_';
/** How many of the alphabet's first characters each encoding uses. */
const radixes = new Map(Object.entries({ hex: 16, alphanumeric: 62, base64url: 64 }));

export function randomValues(
  entropy: Entropy,
  { Names, Length = 32, Encoding = 'hex' }: VariableGeneration,
): Record<string, string> {
  const radix = radixes.get(Encoding);
  if (radix === undefined) throw invalid('the encoding must be hex, alphanumeric or base64url');
  if (Length < 16 || Length > 1024) throw invalid('the length must be from 16 to 1024 characters');
  if (Names.length === 0) throw invalid('name at least one variable');
  const values = new Map(Names.map((name) => [name, '']));
  checkVariables(values);
  for (const name of values.keys()) {
    let text = '';
    // Rejection sampling keeps the characters equally likely.
    while (text.length < Length)
      for (const byte of entropy.bytes(Length - text.length))
        if (byte < 256 - (256 % radix)) text += alphabet.charAt(byte % radix);
    values.set(name, text);
  }
  return Object.fromEntries(values);
}

/** @throws ShoalError `conflict` if a new value in the stack or pattern `set` could replace another */
export function requireUnused(view: StoreView, set: string, names: readonly string[]): void {
  const refuse = (isTaken: (name: string) => boolean, sentence: (list: string) => string): void => {
    const list = names.filter(isTaken).join(', ');
    if (list !== '') throw new ShoalError('conflict', `nothing was stored: ${sentence(list)}`);
  };
  const { pattern, values } = storedFor(view, set, set.endsWith('*'));
  refuse(
    (name) => values.has(name),
    (list) => `${set} already has a stored value of ${list}`,
  );
  refuse(
    () => set.endsWith('*') && pattern !== '' && pattern !== set,
    () =>
      `previews that match ${set} would lose the values of ${pattern}; first store those for ${set} too`,
  );
  for (const stack of set.endsWith('*') ? previewsOf(view, set.slice(0, -1)) : [set]) {
    const known = rememberedNames(view, stack);
    const remedy = 'store the value with "shoal env import" or "shoal env set"';
    refuse(
      (name) => known?.has(name) !== false && !ownValues(view, stack).has(name),
      (list) =>
        known
          ? `${stack} was deployed with a value of ${list}, which its services or data may need; ${remedy}`
          : `the last deploy of ${stack} did not record whether it used ${list}; run "shoal deploy" first, or ${remedy}`,
    );
  }
}

function previewsOf(view: StoreView, prefix: string): readonly string[] {
  return view
    .rows(Table.stacks)
    .filter(
      ({ id, releases }) =>
        id.startsWith(prefix) &&
        (releases.preview !== undefined || storedFor(view, id).pattern !== ''),
    )
    .map(({ id }) => id);
}

/** The variables that have given the stack a value. Undefined if its services or data were stored without a record, as before 0.5.0. */
function rememberedNames(view: StoreView, stack: string): ReadonlySet<string> | undefined {
  const row = view.row(Table.stacks, stack);
  const latest = latestRelease(row);
  // A release in progress may not have created its services yet.
  const pending = latest?.endedAtMs === 0 ? partsOf(view, latest) : [];
  const records = [
    ...deployedRecords(view, stack).values(),
    ...pending.flatMap((part) => part.variables ?? []),
  ];
  const specs = servicesOfStack(view, stack).map(({ current }) => current.spec);
  const ofData =
    dataRecord(view, stack).length > 0 ? (row?.memory.data?.variables ?? []) : undefined;
  if (records.length === 0 && (specs.length > 0 || ofData?.length === 0)) return undefined;
  return new Set([
    ...records.flatMap(({ digests }) =>
      [...digests.keys()].filter((name) => hasValue(digests.get(name))),
    ),
    ...specs.flatMap((spec) =>
      [...environmentOf(spec)].flatMap(([name, value]) => (value ? name : [])),
    ),
    ...(ofData ?? []).map(({ name }) => name),
  ]);
}
