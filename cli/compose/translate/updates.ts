import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { parseUpdateSchedule } from '../../../common/pure/images/update-schedule.ts';
import { flagOf } from '../load/values.ts';
import type { ComposeModel } from '../model.ts';
import type { Place } from './findings.ts';

const fixedImage = 'only a deploy changes an image that is built or given by its digest';

/** Reads `x-shoal.updates`. A service without the key follows another with the same image, or else the project. */
export function updateSchedules(model: ComposeModel, root: Place): Record<string, string> {
  const ofProject = readKey(model['x-shoal'], root);
  const services = Object.entries(model.services).map(([name, service]) => {
    const place = root.at('services', name);
    const { image = '', build } = service;
    const tag = build || digestOf(image) !== '' ? '' : canonicalTag(image);
    return {
      name,
      tag,
      own: readKey(service['x-shoal'], place),
      place: place.at('x-shoal', 'updates'),
    };
  });
  const entries = services.flatMap(({ name, tag, own, place }) => {
    if (tag === '' && own && own !== 'off') place.ignored(fixedImage);
    if (tag === '') return [];
    const first = services.find((one) => one.tag === tag && one.own);
    if (own && own !== first?.own)
      place.refused(
        `${first?.name} has the same image, so the two move together: give them the same value`,
      );
    const text = first?.own ?? ofProject ?? 'off';
    return text === 'off' ? [] : [[name, text] as const];
  });
  if (ofProject && ofProject !== 'off' && services.every(({ tag }) => tag === ''))
    root.at('x-shoal', 'updates').ignored(fixedImage);
  return Object.fromEntries(entries);
}

/** Leaves out the tools of a profile, such as a job that seeds the database, unless a service depends on them. */
export function regularServices({ services }: ComposeModel): readonly string[] {
  const needed = new Set(
    Object.values(services).flatMap(({ depends_on: on = {} }) => Object.keys(on)),
  );
  return Object.keys(services).filter(
    (name) => !services[name]?.profiles?.length || needed.has(name),
  );
}

function readKey(extension: unknown, place: Place): string | undefined {
  const value = (extension as { readonly updates?: unknown } | null | undefined)?.updates ?? '';
  if (value === '') return undefined;
  const text = typeof value === 'string' ? value.trim() : '';
  const schedule = parseUpdateSchedule(flagOf(value) === false ? 'off' : text);
  if (typeof schedule !== 'string') return schedule.mode === 'apply' ? text : schedule.mode;
  place.at('x-shoal', 'updates').refused(schedule);
  return undefined;
}
