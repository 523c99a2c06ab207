import type { ServiceProgress } from '../../../../proto/http/stacks.ts';
import { printable } from '../../../render/text.ts';
import { clip } from '../../service/render/progress-screen.ts';

const urgency: readonly ServiceProgress['State'][] = ['waiting', 'starting', 'restoring', 'failed'];

export function progressLine({ Name, State, Message, Running }: ServiceProgress): string {
  if (State === 'starting' && Running) return `${Name}: running`;
  if (State === 'waiting' && Message) return `${Name}: ${Message}`;
  return `${Name}: ${State}${Message ? ` (${Message})` : ''}`;
}

/** One line a service. If they do not fit above the cursor's row, the most urgent stay. */
export function releaseScreen(
  services: readonly ServiceProgress[],
  columns: number,
  rows: number,
  activities: readonly string[] = [],
): readonly string[] {
  const fitting = services
    .toSorted((left, right) => urgency.indexOf(right.State) - urgency.indexOf(left.State))
    .slice(0, services.length < rows ? rows : Math.max(1, rows - 2));
  const lines = services.filter((one) => fitting.includes(one)).map(progressLine);
  if (lines.length < services.length) lines.push(`and ${services.length - lines.length} more`);
  return [...lines, ...activities].map((line) => clip(printable(line), columns - 1));
}
