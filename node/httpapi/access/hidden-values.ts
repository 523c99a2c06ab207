// Keeps from the roles below `operator` the parts of a spec that carry passwords. It hides whole fields, so it needs no list of values,
// and also covers a value that has changed since the deploy or is part of a URL.
import { type ApiRole, hasRole } from '../../../common/pure/access/api-roles.ts';
import { BackupLabel, filesLabel, HookLabel } from '../../../common/pure/labels/labels.ts';
import { withoutOutput, withoutValues } from '../../../common/pure/access/private-text.ts';
import { type Caller, requireRole } from '../../../manager/access/roles/require-role.ts';
import type { ContainerSpec, ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import type { Filters, ServiceView } from '../../../proto/ports/cluster-api.ts';
import type { Response } from '../http.ts';
import { encodeText } from '../reply.ts';

type Texts = ReadonlyMap<string, string>;

const hidden = '(hidden)';
const commandLabels: ReadonlySet<string> = new Set([
  ...Object.values(HookLabel),
  BackupLabel.command,
  BackupLabel.load,
]);

export function seesValues(role: ApiRole): boolean {
  return hasRole(role, 'operator');
}

/** The service as `role` may see it. */
export function serviceFor(role: ApiRole, service: ServiceView): ServiceView {
  if (seesValues(role)) return service;
  const { spec, previousSpec: previous } = service;
  return { ...service, spec: hideInSpec(spec), previousSpec: previous && hideInSpec(previous) };
}

export function hideInSpec(spec: ServiceSpec): ServiceSpec {
  return { ...spec, labels: hideInLabels(spec.labels), task: spec.task && hideInTask(spec.task) };
}

export function hideInTask(spec: TaskSpec): TaskSpec {
  const { container, logDriver } = spec;
  return {
    ...spec,
    container: container && hideInContainer(container),
    logDriver: logDriver && { ...logDriver, options: hideOptions(logDriver.options) },
  };
}

function hideInContainer(container: ContainerSpec): ContainerSpec {
  const { healthcheck } = container;
  return {
    ...container,
    labels: hideInLabels(container.labels),
    env: container.env.map((line) => line.replace(/=.*/s, '')),
    command: hideWords(container.command),
    args: hideWords(container.args),
    // The first word is `CMD`, `CMD-SHELL` or `NONE`.
    healthcheck: healthcheck && { ...healthcheck, test: hideWords(healthcheck.test, 1) },
    mounts: container.mounts.map((mount) => ({
      ...mount,
      volumeDriverOptions: hideOptions(mount.volumeDriverOptions),
    })),
  };
}

function hideWords(words: readonly string[], shown = 0): readonly string[] {
  return words.length > shown ? [...words.slice(0, shown), hidden] : words;
}

function hideOptions(options: Texts): Texts {
  return new Map(options.keys().map((key) => [key, hidden]));
}

/** The hash of a small file would confirm a guess of its content. Zeros keep the label's format. */
function hideInLabels(labels: Texts): Texts {
  const shown = (key: string, value: string): string => {
    if (key === filesLabel) return value.replaceAll(/[\da-f]{64}/g, '0'.repeat(64));
    return commandLabels.has(key) ? hidden : value;
  };
  return new Map(labels.entries().map(([key, value]) => [key, shown(key, value)]));
}

/** @throws ShoalError `permissionDenied` if a filter would confirm a guess of a hidden label */
export function checkLabelFilters(caller: Caller, filters: Filters): void {
  for (const filter of filters.get('label') ?? []) {
    const [key = '', value] = filter.split('=');
    if (value !== undefined && (key === filesLabel || commandLabels.has(key)))
      requireRole(caller, 'operator', `a filter by the value of ${key}`);
  }
}

/**
 * Cuts the details from errors that may quote a variable, a command or, for a `monitor`, a task's output. A task's error appears in problems, explanations,
 * the timeline and more, so this applies to every response but logs and files. A streamed body must not split a JSON string.
 */
export function responseFor(role: ApiRole, response: Response): Response {
  if (seesValues(role)) return response;
  const cut = (text: string): string =>
    withoutValues(role === 'monitor' ? withoutOutput(text) : text);
  const { body } = response;
  if (typeof body === 'string') return { ...response, body: cut(body) };
  return {
    ...response,
    body: body instanceof Uint8Array ? cutBytes(body, cut) : cutStream(body, cut),
  };
}

function cutBytes(bytes: Uint8Array, cut: (text: string) => string): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  const shown = cut(text);
  return shown === text ? bytes : encodeText(shown);
}

async function* cutStream(
  body: AsyncIterable<Uint8Array>,
  cut: (text: string) => string,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) yield cutBytes(chunk, cut);
}
