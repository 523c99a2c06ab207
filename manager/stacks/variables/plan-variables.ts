// What a plan says about variables, and what its release records of them.
import { hasValue } from '../../../common/pure/stacks/variables.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  encodeVariableRecord,
  newVariableRecord,
  Table,
  type VariableRecord,
} from '../../../proto/gen/objects.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { dataRecord } from '../data/rules/data-record.ts';
import { environmentOf } from './rules/given-variables.ts';
import { currentRelease, keptReleases, latestRelease, partsOf } from '../rules/stack.ts';
import { homeOf, putOp } from '../../store/ops.ts';
import type { StoreView } from '../../store/view.ts';
import { runsAsPreview } from '../../volumes/rules/previews.ts';
import type { PlanDraft } from '../plan/draft.ts';
import type { ServicePlan } from '../plan/service.ts';
import { blankedVariables, changedUses, lostVariables } from './blanks.ts';
import { deployedRecords, digestOf, storedFor, type Hasher } from './stored.ts';

interface Context extends Hasher {
  readonly draft: PlanDraft;
  readonly stored: StoreView;
  /** False for a rollback. */
  readonly runsJobs: boolean;
}

/** Refuses a client that ignores the stored variables. Returns the function that makes a service's record. */
export function variableRecorder(
  { draft, stored: view }: Context,
  { services, lifetimeMs }: Project,
): (service: ProjectService) => VariableRecord | undefined {
  const { pattern, values } = storedFor(view, draft.stack, lifetimeMs !== undefined);
  if (values.size > 0 && services.some(({ variableFacts }) => variableFacts === undefined)) {
    const Message = `the stack ${draft.stack} has stored variables, which this client would ignore: upgrade it`;
    draft.errors.push({ Message });
  }
  return ({ variableFacts: facts }) => {
    if (facts === undefined) return undefined;
    const digests = new Map(Object.entries(facts.Digests));
    const files = new Map(Object.entries(facts.Files));
    return newVariableRecord({ digests, files, pattern, stored: [...values.keys()].sort() });
  };
}

/** Asks before a deploy blanks a value or leaves a new variable empty, and warns if a rollback revives a value. */
export function checkVariableChanges(
  context: Context,
  members: readonly ServicePlan[],
  expires = false,
): void {
  const { draft, stored: view } = context;
  const records = deployedRecords(view, draft.stack);
  const hasData = dataRecord(view, draft.stack).length > 0;
  const stack = view.row(Table.stacks, draft.stack);
  const given = (hasData && stack?.memory.data?.variables) || [];
  // A failed first release leaves its services, but not their records.
  const hasOnlyFailed =
    stack !== undefined &&
    latestRelease(stack) !== undefined &&
    keptReleases(stack.releases).length === 0;
  const losers = new Map<string, string[]>();
  const empty = new Set<string>();
  for (const service of members) {
    const { name: Service, action, before, spec: after, variableFacts: facts } = service;
    if (action === 'unchanged' || action === 'restart') continue;
    const record = records.get(Service) ?? (hasOnlyFailed ? newVariableRecord() : undefined);
    const earlier = context.runsJobs ? [] : revived(context, service, record);
    if (earlier.length > 0) {
      const Message = `until the next deploy, it gets earlier values of stored variables: ${earlier.join(', ')}`;
      draft.warnings.push({ Service, Message });
    }
    if (facts === undefined) continue;
    const Unset = changedUses(record, facts);
    const blanked = new Set([
      ...(before ? blankedVariables({ before: before.current.spec, after, record }, facts) : []),
      ...(before && !hasOnlyFailed ? [] : lostVariables(given, after, { ...facts, Unset })),
    ]);
    for (const name of blanked) losers.getOrInsert(name, []).push(Service);
    for (const name of newlyEmpty(service, record, blanked)) empty.add(name);
  }
  for (const [name, services] of losers)
    draft.ask(
      `unset/${name}`,
      `${name} is not set, so ${services.join(', ')} would lose its value. Set it in .env or with "shoal env set -p ${draft.stack} ${name}".`,
    );
  const names = [...empty.difference(losers).difference(emptyInSource(context))].sort();
  const isHarmless = (expires || runsAsPreview(view, draft.stack)) && draft.copy === undefined;
  if (names.length > 0)
    draft.ask(
      isHarmless ? 'preview-variables' : 'empty-variables',
      `These variables are not set, and would be empty: ${names.join(', ')}. Set them in .env or with "shoal env set -p ${draft.stack} NAME", or write \${NAME:-} for one that may be empty.`,
    );
}

/** The variables without which the stack that is being copied runs too. */
function emptyInSource({ draft, stored }: Context): ReadonlySet<string> {
  const records = deployedRecords(stored, draft.copy?.sources[0] ?? '').values();
  const digests = records.flatMap((record) => record.digests);
  return new Set(digests.flatMap(([name, digest]) => (hasValue(digest) ? [] : [name])));
}

/** The unset variables without a default that the service begins to use. */
function newlyEmpty(
  { before, spec, variableFacts: facts }: ServicePlan,
  record: VariableRecord | undefined,
  lost: ReadonlySet<string>,
): readonly string[] {
  // A service without a record may have run without them all along, and a one-off serves no client.
  if (facts === undefined || (before && !record) || spec.oneOff) return [];
  return facts.Unset.flatMap(({ Name, Key, Default, Bare }) => {
    if (Default || Bare || lost.has(Name) || record?.digests.has(Name)) return [];
    if (Key !== '') return Name;
    // The name may be a part of a password, so no record has it.
    return before ? [] : 'the name after a $ in an env file';
  });
}

/** The variables, stored now or then, of which a rollback gives the service neither the stored nor the running value. */
function revived(
  context: Context,
  { variables: target, before, spec }: ServicePlan,
  running: VariableRecord | undefined,
): readonly string[] {
  const { values } = storedFor(context.stored, context.draft.stack);
  if (target === undefined) {
    const next = environmentOf(spec);
    const now = [...environmentOf(before?.current.spec ?? spec)];
    return [...values].flatMap(([name, value]) =>
      running?.digests.has(name) === true &&
      now.some(([key, text]) => text.includes(value) && next.get(key)?.includes(value) === false)
        ? name
        : [],
    );
  }
  return [...target.digests].flatMap(([name, digest]) => {
    const value = values.get(name);
    const isChanged =
      value === undefined ? target.stored.includes(name) : digestOf(context, value) !== digest;
    return isChanged && running?.digests.get(name) !== digest ? name : [];
  });
}

export function putRecord(partId: string, value: VariableRecord): Op {
  return putOp({ ...homeOf.releaseVariables, key: partId }, { kind: 'releaseVariables', value });
}

/** A deploy that changes no spec writes no release, so its records go to the current one. Empty if the service's is the same. */
export function recordOps(view: StoreView, stack: string, { name, variables }: ServicePlan): Op[] {
  const release = currentRelease(view.row(Table.stacks, stack));
  const part = release && partsOf(view, release).find(({ spec }) => spec.name === name);
  if (part === undefined || variables === undefined) return [];
  const isSame =
    part.variables &&
    equalBytes(encodeVariableRecord(part.variables), encodeVariableRecord(variables));
  return isSame === true ? [] : [putRecord(part.id, variables)];
}
