import type { Forward } from './router.ts';

/** The idempotent methods (RFC 9110, section 9.2.2), which may be sent again after a task has received them. */
const repeatable: ReadonlySet<string> = new Set([
  'GET',
  'HEAD',
  'OPTIONS',
  'TRACE',
  'PUT',
  'DELETE',
]);

/** A login check changes nothing, whatever its method. */
export function isRepeatable({ request, isLoginCheck }: Forward): boolean {
  return isLoginCheck ?? repeatable.has(request.method);
}
