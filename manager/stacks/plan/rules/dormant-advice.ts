import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import { shortName, stackOf } from '../../rules/stack.ts';

/** Says that the labels are dormant, in the plan and in `shoal status`. */
export function dormantCause(labels: readonly string[]): string {
  const [noun, was, has] = labels.length > 1 ? ['labels', 'were', 'have'] : ['label', 'was', 'has'];
  return `${noun} ${labels.join(', ')} ${was} stored by an older version of Shoal and ${has} no effect`;
}

/** The command that applies the dormant labels or the pending edits of a service that `shoal deploy` has made. */
export function recreateAdvice(spec: ServiceSpec, flags = ''): string {
  const stack = stackOf(spec);
  const command = `shoal compose -p ${stack} up -d --no-deps --force-recreate${flags} ${shellQuote(shortName(stack, spec))}`;
  return `run "${command}" in the project, which replaces the service's tasks`;
}
