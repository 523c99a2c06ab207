import type { ArchiveHost } from '../archives/port.ts';

/** Loads its code on first use, because most deploys import nothing. */
export const archiveHost: ArchiveHost = {
  open: async (...args) => await (await import('./archive-source.ts')).openSource(...args),
  save: async (...args) => await (await import('./archive-target.ts')).saveArchive(...args),
};
