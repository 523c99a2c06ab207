import { shortId } from '../../../common/pure/ids.ts';
import { renderServiceList, sortServices } from './render/service-list.ts';
import { readService } from '../../render/views.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { askList, parseFilters, printJson } from '../resources.ts';

export interface ListFlags extends OutputFlags {
  readonly filter?: readonly string[];
  readonly quiet?: boolean;
}

/** `service ls`: prints a table of services, only their ids, or the API's JSON. */
export async function runServiceLs(
  context: CommandContext,
  flags: ListFlags,
  signal: AbortSignal,
): Promise<void> {
  const answer = await askList(context, '/services', parseFilters(flags.filter ?? []), signal);
  if (flags.json === true) {
    printJson(context, answer);
    return;
  }
  const services = answer.map(readService);
  if (flags.quiet === true) {
    context.out(
      sortServices(services)
        .map((service) => `${shortId(service.id)}\n`)
        .join(''),
    );
    return;
  }
  context.out(renderServiceList(services, flags.format));
}
