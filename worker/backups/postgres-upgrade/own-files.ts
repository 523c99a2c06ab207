// Brings along what a dump lacks: the configuration, and whatever else the user keeps in the volume.
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';

/** Where the new version's container has the old volume. */
export const oldPath = '/shoal-old';

/** The entries of a data directory that belong to one version of the server. */
const serverEntries =
  `base global PG_VERSION postmaster.* current_logfiles backup_label* backup_manifest tablespace_map*
pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_replslot pg_serial pg_snapshots pg_stat pg_stat_tmp
pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact`.split(/\s/);

export interface FileMove {
  /** The old data directory: its path in the volume, which is empty or starts with a slash, and its path in the old container. */
  readonly inVolume: string;
  readonly oldData: string;
  /** The new volume and its data directory, in the new container. */
  readonly target: string;
  readonly data: string;
  readonly removedSettings: readonly string[];
}

/** A script for the new container. The configuration files keep their comments and their includes. */
export function ownFilesScript(move: FileMove): string {
  const { inVolume, oldData, target, data, removedSettings } = move;
  const names = inVolume.split('/').slice(1);
  const beside = names.map((name, depth) => {
    const parent = ['', ...names.slice(0, depth)].join('/');
    return copyCommand(oldPath + parent, target + parent, [name]);
  });
  const edits = [
    ...removedSettings.map((name) => `s|^[[:space:]]*${name}[[:space:]=]|# &|I`),
    // Such as the path of a certificate.
    `s|${escaped(oldData)}/|${escaped(data)}/|g`,
  ];
  return [
    ...beside,
    copyCommand(oldPath + inVolume, data, serverEntries),
    `find ${shellQuote(data)} -type f -name '*.conf' -exec sed -i ${edits.map((one) => `-e ${shellQuote(one)}`).join(' ')} {} +`,
  ].join('\n');
}

function copyCommand(from: string, to: string, except: readonly string[]): string {
  const tests = [...except, 'lost+found'].map((name) => `! -name ${shellQuote(name)}`).join(' ');
  const copy = `sh -c 'mkdir -p "$0" && cp -a "$@" "$0"' ${shellQuote(to)}`;
  return `find ${shellQuote(from)} -mindepth 1 -maxdepth 1 ${tests} -exec ${copy} {} +`;
}

function escaped(path: string): string {
  return path.replaceAll(/[\\|&.*[^$]/g, String.raw`\$&`);
}
