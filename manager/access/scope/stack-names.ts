import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { foreignSpecs, type Limit } from './refusal.ts';

/** What is left at least of a stack's name in a name that had to be shortened. */
const stemLength = 50;

/** True if `name` begins with `STACK_`, and not with the longer name of a foreign stack. */
export function isNameOfStack(limit: Limit, name: string): boolean {
  const { view, scope, stack } = limit;
  const stem = `${stack}_`.replaceAll('.', '-').slice(0, stemLength);
  if (!name.startsWith(`${stack}_`) && !name.startsWith(stem)) return false;
  return ![
    ...view.rows(Table.stacks).map(({ id }) => id),
    ...foreignSpecs(limit).map(stackOf),
  ].some(
    (other) =>
      other.length >= stack.length && !isInScope(scope, other) && name.startsWith(`${other}_`),
  );
}

/** The service in a name such as `shop_db.1_data-0a1b2c3d`, which Shoal gives to an image's volume. */
export function serviceOfImageVolume(volume: string): string | undefined {
  return /^([\w-]+)\.(?:\d+|[a-z\d]{25})_.*-\w{8}$/.exec(volume)?.[1];
}
