import { asId } from '../../../common/pure/ids.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { EnginePlugin } from '../../../proto/gen/objects.ts';
import { MountType, type TaskSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { countNodes, type Filter, type Plugin } from './filter.ts';

/** The volume, network and log drivers that a task names, except those that need no plugin. */
export function neededPlugins(view: StoreView, spec: TaskSpec): readonly Plugin[] {
  const volumes = (spec.container?.mounts ?? [])
    .filter(({ type, volumeDriver }) => type === MountType.volume && volumeDriver !== 'local')
    .map(({ volumeDriver }) => ({ type: 'Volume', name: volumeDriver }));
  const networks = spec.networks
    .flatMap(({ target }) => view.network(asId<'network'>(target))?.spec ?? [])
    .filter((network) => !isOverlay(network))
    .map(({ driver }) => ({ type: 'Network', name: driver }));
  const log = spec.logDriver?.name ?? '';
  const logs = log === 'none' ? [] : [{ type: 'Log', name: log }];
  return [...volumes, ...networks, ...logs].filter(({ name }) => name !== '');
}

/**
 * Filter that accepts nodes whose engine has every driver that the task needs. A node without
 * a plugin list passes, and its engine decides.
 */
export const pluginsFilter: Filter = {
  kind: 'plugins',
  isDynamic: false,
  check: ({ plugins }, { row }) => {
    if (plugins.length === 0) return true;
    const own = row.status.description?.plugins ?? [];
    if (own.length === 0) return true;
    return plugins.every((needed) => own.some((plugin) => provides(plugin, needed)));
  },
  explain: (nodes) => `missing plugin on ${countNodes(nodes)}`,
};

/** The name of a managed plugin has a tag, which users may leave out when it is `latest`. */
function provides({ type, name }: EnginePlugin, needed: Plugin): boolean {
  return type === needed.type && (name === needed.name || name === `${needed.name}:latest`);
}
