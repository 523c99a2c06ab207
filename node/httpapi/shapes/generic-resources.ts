import { newGenericResource, type GenericResource } from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { omit } from '../../../proto/http/omit.ts';

/** Reads the `GenericResources` of a task's reservations. */
export function readGenericResources(reservations: JsonFields): GenericResource[] {
  return reservations.children('GenericResources').map((resource) => {
    const named = resource.child('NamedResourceSpec');
    if (named !== undefined)
      return newGenericResource({ kind: named.text('Kind'), name: named.text('Value'), count: 1 });
    const discrete = resource.child('DiscreteResourceSpec');
    return newGenericResource({
      kind: discrete?.text('Kind') ?? '',
      count: discrete?.integer('Value') ?? 0,
    });
  });
}

/** Formats the `GenericResources` of a spec, a node or a task; undefined if there are none. */
export function writeGenericResources(
  resources: readonly GenericResource[],
): readonly JsonRecord[] | undefined {
  return omit.empty(
    resources.map(({ kind, name, count }) =>
      name === ''
        ? { DiscreteResourceSpec: { Kind: kind, Value: omit.zero(count) } }
        : { NamedResourceSpec: { Kind: kind, Value: name } },
    ),
  );
}
