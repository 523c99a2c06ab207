// Databases whose latest writes are only in memory, where a copy of their files misses them.
import { refused, type ShoalError } from '../../../common/pure/errors.ts';
import { unsavedAdvice } from '../../../common/pure/volumes/data-advice.ts';
import { databaseOfImage, needsNoSave } from '../../../common/pure/volumes/databases.ts';
import type { CheckpointVolume } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { slotsBoundTo } from '../../volumes/rules/users.ts';

/** Says what a copy lacks. If its node has asked no server to save, the specs of the volume's services decide. */
export function unsavedDataWarning(
  view: StoreView,
  { name, unsaved }: Pick<CheckpointVolume, 'name' | 'unsaved'>,
): string | undefined {
  if (unsaved !== undefined) return unsaved ? unsavedAdvice(name, unsaved) : undefined;
  const command = saveCommand(view, name);
  // The remedy is not `--appendonly yes`: with it, Redis ignores an existing dump.rdb and starts empty.
  return command && unsavedAdvice(name, `its node did not ask it to save, as "${command}" does`);
}

/** The failure of a backup for which the node has reported `BackupResult.unsaved`. */
export function unsavedError(why: string | undefined): ShoalError | undefined {
  if (!why) return undefined;
  return refused(
    `the snapshot is stored, but lacks the writes since Redis or Valkey last saved, because ${why}. Let Shoal run BGSAVE, or run "CONFIG SET appendonly yes" and then add that setting to the server's configuration`,
  );
}

/** Undefined unless a Redis or Valkey writes to the volume and may have no append-only file. */
export function saveCommand(view: StoreView, volume: string): string | undefined {
  const user = slotsBoundTo(view, volume)
    .filter(({ uses }) => uses.some(({ name, isReadOnly }) => name === volume && !isReadOnly))
    .find(({ service }) => savesPeriodically(service.current.spec));
  if (user === undefined) return undefined;
  const { spec } = user.service.current;
  const task = user.slot > 1 ? `${spec.name}.${user.slot}` : spec.name;
  return `shoal exec ${task} ${startText(spec).includes('valkey') ? 'valkey' : 'redis'}-cli save`;
}

function savesPeriodically(spec: ServiceSpec): boolean {
  const text = startText(spec);
  const isRedis =
    databaseOfImage(spec.task?.container?.image ?? '') === 'Redis' ||
    /\b(?:redis|valkey)-(?:server|stack)\b/.test(text);
  return isRedis && !needsNoSave(text);
}

function startText(spec: ServiceSpec): string {
  const { image = '', command = [], args = [] } = spec.task?.container ?? {};
  return [image, ...command, ...args].map((word) => word || '""').join(' ');
}
