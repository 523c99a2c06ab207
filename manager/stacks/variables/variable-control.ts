import type { RequestContext } from '../../../common/ports/api-call.ts';
import { invalid } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { checkVariables, isSetName } from '../../../common/pure/stacks/variables.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { newVariableSet, newVariableSetSpec, Table } from '../../../proto/gen/objects.ts';
import type {
  StackVariables,
  VariableChange,
  VariableGeneration,
  VariableInfo,
} from '../../../proto/http/variables.ts';
import type { VariableApi } from '../../../proto/ports/variable-api.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { createOp, deleteOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { StoreView } from '../../store/view.ts';
import { requireStack } from '../../access/scope/refusal.ts';
import { randomValues, requireUnused } from './generate.ts';
import { storedFor, variableStates, type Hasher } from './stored.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { freshView } from '../../controlapi/fresh-view.ts';

/** The use cases of `shoal env` on one manager. */
export class VariableControl implements VariableApi {
  readonly #parts: ControlParts;
  readonly #hasher: Hasher;

  constructor(parts: ControlParts) {
    this.#parts = parts;
    this.#hasher = { sha256: (bytes) => parts.ca.signer.sha256(bytes) };
  }

  async list({ scope, signal }: RequestContext): Promise<readonly VariableInfo[]> {
    const view = await freshView(this.#parts, { signal });
    return view
      .rows(Table.variableSets)
      .filter(({ id }) => isInScope(scope, id))
      .flatMap(({ id }) =>
        variableStates(view, this.#hasher, id).filter(({ Stack }) => Stack === id),
      );
  }

  async get(context: RequestContext, name: string, asPreview: boolean): Promise<StackVariables> {
    const view = await this.#open(context, name);
    const { values } = storedFor(view, name, asPreview && !name.endsWith('*'));
    return {
      Values: Object.fromEntries(values),
      Variables: variableStates(view, this.#hasher, name),
    };
  }

  async change(
    context: RequestContext,
    name: string,
    change: VariableChange,
  ): Promise<readonly string[]> {
    const view = await this.#open(context, name);
    if (setChange(view, name, change).result.length === 0) return [];
    return await submitChange(this.#parts, context, (now) => setChange(now, name, change));
  }

  async generate(
    context: RequestContext,
    name: string,
    request: VariableGeneration,
  ): Promise<readonly string[]> {
    await this.#open(context, name);
    const change = { Set: randomValues(this.#parts.ca.entropy, request) };
    // A concurrent write fails the change set's read, and the check then runs again.
    return await submitChange(this.#parts, context, (view) => {
      requireUnused(view, name, request.Names);
      return setChange(view, name, change);
    });
  }

  /** A pattern is in a token's scope only if every stack that it matches is. */
  async #open({ scope, signal }: RequestContext, name: string): Promise<StoreView> {
    if (!isSetName(name))
      throw invalid(
        "variables belong to a stack's name, or to its beginning and a *, such as pr-*",
      );
    requireStack(scope, name);
    return await freshView(this.#parts, { signal });
  }
}

function setChange(view: StoreView, id: string, change: VariableChange): Change<readonly string[]> {
  const row = view.row(Table.variableSets, id);
  const old = row?.spec ?? newVariableSetSpec();
  const values = new Map([...old.values, ...Object.entries(change.Set ?? {})]);
  const names = [...values.keys()].sort();
  for (const name of change.Unset ?? []) values.delete(name);
  checkVariables(values);
  const result = names.filter((name) => values.get(name) !== old.values.get(name));
  const facet = { ...homeOf.variableSetSpec, key: id };
  const spec = { ...old, values };
  const write = row
    ? putOp(facet, { kind: 'variableSetSpec', value: spec })
    : createOp({ kind: 'variableSet', value: newVariableSet({ id, spec }) });
  const removal = row ? [deleteOp(Table.variableSets, id)] : [];
  return {
    reason: reasonAs('variablesChange', id, shortList(result) || 'none'),
    reads: [readOf(facet, row?.specVersion ?? 0)],
    claims: [],
    ops: values.size > 0 ? [write] : removal,
    result,
  };
}
