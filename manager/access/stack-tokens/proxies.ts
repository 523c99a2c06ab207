// A proxy that reads the engine's socket obeys the labels of every stack, and its rules can match any host name.
import { proxiesAskedFor, type ProxyKind } from '../../../common/pure/stacks/proxy-marks.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { servicesOfStack } from '../../stacks/rules/stack.ts';
import { unlessGranted, type Limit, type Refusal } from '../scope/refusal.ts';

/** A node expands a template in a variable's name too, so the name may become `VIRTUAL_HOST`. */
const templatedName = /^[^=]*\{\{/;

const settingNames: Readonly<Record<ProxyKind, RegExp>> = {
  traefik: /^traefik\./i,
  caddy: /^caddy/,
  'nginx-proxy': new RegExp(`^VIRTUAL_|${templatedName.source}`),
};

/** A stack keeps the settings that one of its services has, if none of them changes. */
export function proxyRefusals(limit: Limit, spec: ServiceSpec): Refusal[] {
  const { labels = new Map<string, string>(), env = [] } = spec.task?.container ?? {};
  const kinds = new Set([...proxiesAskedFor(spec.labels, []), ...proxiesAskedFor(labels, env)]);
  if (env.some((entry) => templatedName.test(entry))) kinds.add('nginx-proxy');
  return [...kinds].flatMap((kind) => {
    const wanted = settingsOf(spec, kind);
    const own = servicesOfStack(limit.view, limit.stack);
    if (own.some(({ current }) => settingsOf(current.spec, kind) === wanted)) return [];
    return unlessGranted(limit, 'proxy', kind, {
      key: kind === 'nginx-proxy' ? 'environment' : 'labels',
      text: `a new or changed setting for ${kind} can claim the host names of other stacks`,
    });
  });
}

function settingsOf({ labels, task }: ServiceSpec, kind: ProxyKind): string {
  const ofLabels = [labels, task?.container?.labels ?? []].map((one) =>
    [...one].map(([name, value]) => `${name}=${value}`),
  );
  return JSON.stringify(
    [...ofLabels, task?.container?.env ?? []].map((entries) =>
      entries.filter((entry) => settingNames[kind].test(entry)).toSorted(),
    ),
  );
}
