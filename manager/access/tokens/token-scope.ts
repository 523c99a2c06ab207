import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { invalid } from '../../../common/pure/errors.ts';
import { parseCidr } from '../../../common/pure/net/ipv4.ts';
import {
  grantKinds,
  isStackPattern,
  type StackScope,
} from '../../../common/pure/access/stack-scope.ts';

/** Stacks of one token, and likewise its grants. */
const maxScopeEntries = 64;

/** Validates the limit of a new token. @throws ShoalError `invalidArgument` */
export function checkScope(role: ApiRole, { stacks, grants }: StackScope): void {
  if (role === 'admin')
    throw invalid(
      'an admin is root on every node, so it cannot be limited to stacks: use the operator role',
    );
  if (role === 'monitor') throw invalid('a stack token has the operator or the read-only role');
  if (stacks.length === 0) throw invalid('a stack token needs at least one stack');
  if (Math.max(stacks.length, grants.length) > maxScopeEntries)
    throw invalid(`a token has at most ${maxScopeEntries} stacks and ${maxScopeEntries} grants`);
  for (const stack of stacks) checkStack(stack);
  for (const grant of grants) checkGrant(grant);
}

function checkStack(stack: string): void {
  if (isStackPattern(stack)) return;
  throw invalid(
    `invalid stack ${quoted(stack)}: give one stack's name, or the start of a name followed by *, such as pr-*`,
  );
}

function checkGrant(grant: string): void {
  const [, kind, name = ''] = /^(\w+):([\w.*:/@-]{1,255})$/.exec(grant) ?? [];
  if (kind === 'subnet' && parseCidr(name) === undefined)
    throw invalid(
      `invalid grant ${quoted(grant)}: give an IPv4 range, such as subnet:172.28.0.0/16`,
    );
  if (grantKinds.some((known) => known === kind)) return;
  throw invalid(
    `invalid grant ${quoted(grant)}: use KIND:NAME, where KIND is one of ${grantKinds.join(', ')}`,
  );
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}
