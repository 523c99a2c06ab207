import {
  LinkRole,
  newGroupLink,
  newGroupSettings,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { sharesOf } from '../../specs/services/shares.ts';

/** Makes a service that shares another's container a placement group, if only of one, so that it follows a target outside its project. */
export function withShareLink(spec: ServiceSpec): ServiceSpec {
  const isGlobal = spec.mode?.mode?.kind.startsWith('global') === true;
  const follows = sharesOf(spec).length > 0 && !isGlobal;
  if (!follows && spec.group === undefined) return spec;
  const own = newGroupLink({ key: `=${spec.name}`, role: LinkRole.linkRequired });
  const others = spec.group?.links.filter(({ key }) => !key.startsWith('=')) ?? [];
  const links = follows ? [...others, own] : others;
  return {
    ...spec,
    group: links.length > 0 ? newGroupSettings({ ...spec.group, links }) : undefined,
  };
}
