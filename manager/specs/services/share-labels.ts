// Parses the labels `shoal.share.*` and `shoal.hooks.*`.
import { listItems } from '../../../common/pure/labels/host-options.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import {
  HookLabel,
  labelError,
  labelRule,
  labelValueError,
  ShareLabel,
} from '../../../common/pure/labels/labels.ts';
import { newHook, newShare, type Hook, type Share } from '../../../proto/gen/specs.ts';

const entriesMax = 64;
const modes: Readonly<Record<string, readonly string[]>> = {
  network: ['none'],
  ipc: ['host', 'shareable', 'none'],
};

/** @throws ShoalError `invalidSpec` that names the label with a bad value */
export function parseShares(labels: ReadonlyMap<string, string>): Share[] {
  return Object.entries(ShareLabel).flatMap(([kind, label]) => {
    const text = labels.get(label) ?? '';
    const items = listItems(text);
    const [max, option] = kind === 'volumes' ? [entriesMax, 'ro'] : [1, 'healthy'];
    return items.map((item) => {
      if (items.length === 1 && modes[kind]?.includes(item)) return newShare({ kind, mode: item });
      const [, type, name, suffix] =
        /^(service|container):([a-zA-Z\d][\w.-]{0,254})(?::(\w+))?$/.exec(item) ?? [];
      if (name === undefined || items.length > max || (suffix ?? option) !== option)
        throw labelValueError(label, text);
      const target = type === 'service' ? { service: name } : { container: name };
      return newShare({
        kind,
        ...target,
        readOnly: suffix === 'ro',
        awaitsHealth: suffix === 'healthy',
      });
    });
  });
}

/** @throws ShoalError `invalidSpec` that names the label with a bad value */
export function parseHooks(labels: ReadonlyMap<string, string>): Hook[] {
  return Object.entries(HookLabel).flatMap(([event, label]) => {
    const items = jsonList(labels.get(label)?.trim() || '[]');
    const hooks = items?.flatMap((item) => hookOf(event, item) ?? []) ?? [];
    if (hooks.length !== items?.length || hooks.length > entriesMax)
      throw labelError(`label ${label} ${labelRule(label)}`);
    return hooks;
  });
}

function jsonList(text: string): readonly unknown[] | undefined {
  const value = tryParseJson(text);
  return Array.isArray(value) ? value : undefined;
}

function hookOf(event: string, item: unknown): Hook | undefined {
  const {
    command,
    user = '',
    working_dir: dir = '',
    privileged = false,
    ...others
  } = (item ?? {}) as Record<string, unknown>;
  if (!Array.isArray(command) || command.length === 0 || !command.every(isText)) return undefined;
  if (!isText(user) || !isText(dir) || typeof privileged !== 'boolean') return undefined;
  return Object.keys(others).length > 0
    ? undefined
    : newHook({ event, command, user, dir, privileged });
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && !value.includes('\0');
}
