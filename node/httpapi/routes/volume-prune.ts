import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { VolumeRemovals } from '../../../proto/ports/volume-host.ts';
import {
  decodeJson,
  relayAnswer,
  sender,
  type EngineAnswer,
  type EngineCalls,
} from '../engine-calls.ts';
import { hasPrunedLabels } from '../network-filters.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { type Call, type Route, untimedRoute } from '../call.ts';

const filterKeys: ReadonlySet<string> = new Set(['all', 'label', 'label!']);
/** From this API version on, a prune without `all` removes only anonymous volumes. */
const anonymousOnlyMinor = 42;

/** `POST /volumes/prune`. No filter of the engine spares a volume by its name, so this route removes the others one by one. */
export function volumePruneRoute({ control, worker }: ApiParts, engine: EngineCalls): Route {
  const handle: Route['handle'] = async (call) => {
    if (control.facts().swarmState === 'inactive') return undefined;
    const send = sender(engine, call);
    const isPruned = pruneFilter(call);
    const listing = await send('GET', '/volumes', { filters: '{"dangling":["true"]}' });
    if (listing.status !== 200) return relayAnswer(listing);
    const unused = new JsonFields(decodeJson(listing)).children('Volumes').filter(isPruned);
    const names = await undeclared(call, worker?.()?.volumes, unused);
    const usage = names[0] && (await send('GET', '/system/df', { type: 'volume', verbose: '1' }));
    const sizes = usage && usage.status === 200 ? sizesIn(usage) : undefined;
    const result = { VolumesDeleted: [] as string[], SpaceReclaimed: 0 };
    for (const name of names) {
      const { status } = await send('DELETE', `/volumes/${encodeURIComponent(name)}`);
      if (status !== 204) continue;
      result.VolumesDeleted.push(name);
      result.SpaceReclaimed += Math.max(0, sizes?.get(name) ?? 0);
    }
    return jsonReply(200, result);
  };
  return untimedRoute('POST', '/volumes/prune', 'admin', handle);
}

/** Selects as the engine does, which keeps the volumes of plugins and those with options. */
function pruneFilter({ request, minor }: Call): (volume: JsonFields) => boolean {
  const filters = filtersParameter(request.query, filterKeys);
  const all = filters.get('all')?.join() ?? 'false';
  if (!/^(?:true|false|1|0)$/.test(all)) throw invalid("invalid filter 'all': must be a boolean");
  const isAll = minor < anonymousOnlyMinor || all === 'true' || all === '1';
  return (volume) =>
    volume.text('Driver') === 'local' &&
    volume.textMap('Options').size === 0 &&
    (isAll || volume.textMap('Labels').has('com.docker.volume.anonymous')) &&
    hasPrunedLabels(volume.textMap('Labels'), filters);
}

/** @throws ShoalError `unavailable` if no manager answers */
async function undeclared(
  { context }: Call,
  node: VolumeRemovals | undefined,
  volumes: readonly JsonFields[],
): Promise<readonly string[]> {
  const names = volumes.map((volume) => volume.text('Name'));
  if (names.length === 0) return [];
  const declared = await node?.declaredAmong(names, context.signal).catch((error: unknown) => {
    if (!isShoalError(error)) throw error;
  });
  if (declared) return [...new Set(names).difference(new Set(declared))];
  throw new ShoalError(
    'unavailable',
    'no manager has said which volumes belong to services, so nothing was pruned. Try again later, or remove a volume by its name with "docker volume rm"',
  );
}

/** From API 1.52 on, the list is inside a summary. */
function sizesIn(usage: EngineAnswer): ReadonlyMap<string, number> {
  const body = new JsonFields(decodeJson(usage));
  const volumes = body.child('VolumeUsage')?.children('Items') ?? body.children('Volumes');
  return new Map(
    volumes.map((one) => [one.text('Name'), one.child('UsageData')?.integer('Size') ?? 0]),
  );
}
