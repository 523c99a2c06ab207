import { hookEnvPrefix } from '../../../common/pure/docker/hook-env.ts';
import { HookLabel } from '../../../common/pure/labels/labels.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import type { ComposeHealthcheck } from '../model.ts';
import { translateFileUses } from './files.ts';
import type { Place } from './findings.ts';
import { translatePrivileges } from './host-options.ts';
import { literal } from './names.ts';
import type { ServiceScope } from './scope.ts';

/** Translates the keys that are fields of a ContainerSpec, apart from its image, labels and mounts. */
export function translateContainer(scope: ServiceScope, hasTemplates: boolean): JsonRecord {
  const { service, place } = scope;
  return {
    // An empty list is dropped on the way; the engine clears the image's entrypoint for `[""]`.
    Command: service.entrypoint?.length === 0 ? [''] : (service.entrypoint ?? undefined),
    Args: service.command ?? undefined,
    Env: [...variables(scope, hasTemplates), ...translateHooks(scope)],
    Hostname: service.hostname,
    User: service.user,
    Groups: service.group_add,
    Dir: service.working_dir,
    Init: service.init,
    TTY: service.tty,
    OpenStdin: service.stdin_open,
    ReadOnly: service.read_only,
    StopSignal: service.stop_signal,
    StopGracePeriod: place.at('stop_grace_period').nanoseconds(service.stop_grace_period),
    Healthcheck: service.healthcheck && healthcheck(service.healthcheck, place.at('healthcheck')),
    Hosts: service.extra_hosts?.map(hostsLine),
    DNSConfig: { Nameservers: service.dns, Search: service.dns_search, Options: service.dns_opt },
    Secrets: translateFileUses(scope, 'secrets'),
    Configs: translateFileUses(scope, 'configs'),
    CapabilityAdd: service.cap_add?.map(capability),
    CapabilityDrop: service.cap_drop?.map(capability),
    Privileges: translatePrivileges(scope),
    Sysctls: service.sysctls,
    OomScoreAdj: service.oom_score_adj,
    Ulimits: Object.entries(service.ulimits ?? {}).map(([Name, limit]) =>
      typeof limit === 'number'
        ? { Name, Soft: limit, Hard: limit }
        : { Name, Soft: limit.soft ?? 0, Hard: limit.hard ?? 0 },
    ),
  };
}

function variables({ service, place }: ServiceScope, hasTemplates: boolean): string[] {
  return Object.entries(service.environment ?? {})
    .flatMap(([name, value]) => {
      if (value === null) return [];
      if (!hasTemplates && /\{\{-?\s*\.(?:Node|Service|Task)\./.test(value))
        place.at('environment', name).changed('the template stays text without x-shoal.templates');
      return `${name}=${hasTemplates ? value : literal(value)}`;
    })
    .sort();
}

function healthcheck(check: ComposeHealthcheck, place: Place): JsonRecord {
  if (check.disable === true) return { Test: ['NONE'] };
  return {
    Test: check.test,
    Interval: place.at('interval').nanoseconds(check.interval),
    Timeout: place.at('timeout').nanoseconds(check.timeout),
    StartPeriod: place.at('start_period').nanoseconds(check.start_period),
    StartInterval: place.at('start_interval').nanoseconds(check.start_interval),
    Retries: check.retries,
  };
}

/** Turns `NAME=ADDRESS` into a line of /etc/hosts. */
function hostsLine(entry: string): string {
  const [name = '', address = ''] = entry.split(/[=:](.*)/s);
  return `${address.replace(/^\[|\]$/g, '')} ${name}`;
}

function capability(name: string): string {
  const upper = name.toUpperCase();
  return upper === 'ALL' || upper.startsWith('CAP_') ? upper : `CAP_${upper}`;
}

/** Sets the labels for `post_start` and `pre_stop`. Returns their variables, as entries of the container's `Env`. */
function translateHooks({ service, place, labels }: ServiceScope): string[] {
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
