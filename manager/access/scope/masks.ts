import { isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import { isGranted, isInScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { foreignSpecs, type Limit } from './refusal.ts';

export const hidden = '(hidden)';

/**
 * Returns a function that replaces the names and ids of foreign objects in a sentence.
 * @param own the names of the caller's services in the Compose file, which a service without a stack may have too
 */
export function foreignNameMask(
  limit: Pick<Limit, 'view' | 'scope'>,
  own: readonly string[] = [],
): (text: string) => string {
  const { view, scope } = limit;
  const services = view
    .services()
    .filter(({ current }) => !isInScope(scope, stackOf(current.spec)));
  const networks = view
    .networks()
    .filter(
      ({ id, spec }) =>
        !spec.ingress &&
        !isPredefinedNetwork(id) &&
        !isInScope(scope, stackOf(spec)) &&
        !isGranted(scope, 'network', spec.name),
    );
  const names = new Set([
    ...services.flatMap(({ id, current }) => [id, current.spec.name]),
    ...networks.flatMap(({ id, spec }) => [id, spec.name]),
  ]).difference(new Set(own));
  const stacks = new Set([
    ...view.rows(Table.stacks).map(({ id }) => id),
    ...foreignSpecs(limit).map(stackOf),
  ]);
  // A volume or a stack may be named like an ordinary word, such as `data`.
  const isForeign = (word: string, before: string): boolean =>
    names.has(word) ||
    names.has(word.replace(/\..*/, '')) ||
    (before.endsWith('stack ') && stacks.has(word) && !isInScope(scope, word)) ||
    ((before.endsWith('volume ') || /[^a-z]/.test(word)) &&
      view.row(Table.volumes, word) !== undefined &&
      !ownsVolume(view, scope, word) &&
      !isGranted(scope, 'volume', word));
  return (text) =>
    text.replaceAll(/[\w/](?:[\w./-]*\w)?/g, (word, at: number) =>
      isForeign(word, text.slice(0, at)) ? hidden : word,
    );
}
