// What a deploy stores about DNS names.
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { declaredNames } from '../release/rules/reserved-names.ts';
import { hasFeature, nodeHasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';
import { findNetwork } from '../../controlapi/networks/network.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';

/** The names that the stack is to record, or undefined if it has them. A one-off may come from another version of the project, so it only adds names. */
export function planNames(
  view: StoreView,
  stack: string,
  { names, oneOff, isForOneOff }: Project,
): readonly string[] | undefined {
  if (!names?.length || !hasFeature(view, 'declaredNames')) return undefined;
  const row = view.row(Table.stacks, stack);
  const kept = oneOff || isForOneOff ? declaredNames(row) : [];
  const next = [...new Set([...kept, ...names.map((name) => name.toLowerCase())])].toSorted();
  return next.join() === row?.memory.names.join() ? undefined : next;
}

/**
 * Takes the aliases of other services' links from their target, because those services resolve them alone.
 * An alias stays for a node of 0.7.0, on a local network, and if its removal would restart the target.
 */
export function withoutLinkAliases(
  view: StoreView,
  spec: ServiceSpec,
  { linkAliases = [] }: ProjectService,
): ServiceSpec {
  if (linkAliases.length === 0 || spec.task === undefined) return spec;
  const levels = view.nodes().map(({ status }) => status.description?.levelMax ?? 0);
  if (!levels.every((level) => nodeHasFeature(level, 'declaredNames'))) return spec;
  const stored = serviceNamed(view, spec.name)?.current.spec.task?.networks ?? [];
  const needless = linkAliases.filter((name) => !stored.some((one) => one.aliases.includes(name)));
  const networks = spec.task.networks.map((one) =>
    isOverlay(findNetwork(view, one.target).spec)
      ? { ...one, aliases: one.aliases.filter((name) => !needless.includes(name)) }
      : one,
  );
  return { ...spec, task: { ...spec.task, networks } };
}
