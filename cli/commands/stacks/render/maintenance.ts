import type { StackMaintenance } from '../../../../proto/http/routes.ts';
import { printable } from '../../../render/text.ts';

export function maintenanceText({ Stack, Allow, HasRoutes }: StackMaintenance): string {
  const except = Allow.length === 0 ? '' : `, except to ${Allow.join(', ')}`;
  const effect = HasRoutes
    ? `its routes answer 503${except}`
    : 'it has no routes now, but its next deploy starts in maintenance';
  const text = `The stack ${Stack} is in maintenance: ${effect}. "shoal stack maintenance ${Stack} off" ends that.`;
  return `${printable(text)}\n`;
}
