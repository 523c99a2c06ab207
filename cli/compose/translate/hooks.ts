import { hookEnvPrefix } from '../../../common/pure/docker/hook-env.ts';
import { HookLabel } from '../../../common/pure/labels/labels.ts';
import { literal } from './names.ts';
import type { ServiceScope } from './scope.ts';

/** Sets the labels for `post_start` and `pre_stop`. Returns their variables, as entries of the container's `Env`. */
export function translateHooks({ service, place, labels }: ServiceScope): string[] {
  return (['post_start', 'pre_stop'] as const).flatMap((event) => {
    const hooks = service[event] ?? [];
    if (hooks.length > 0)
      labels.set(
        HookLabel[event],
        JSON.stringify(hooks, ['command', 'user', 'working_dir', 'privileged']),
      );
    return hooks.flatMap(({ command, environment = {} }, index) => {
      if (!command?.length) place.at(event, index).refused('it needs a command');
      return Object.entries(environment)
        .flatMap(([name, value]) =>
          value === null ? [] : `${hookEnvPrefix(event, index)}${name}=${literal(value)}`,
        )
        .sort();
    });
  });
}
