import { relayMetaName } from '../../proto/http/dashboard.ts';

/** Undefined unless `shoal dashboard` serves the page. Empty if it knows no host name of the manager. */
export function relayedHost(): string | undefined {
  return document.querySelector<HTMLMetaElement>(`meta[name="${relayMetaName}"]`)?.content;
}

/** A relay's token ends with its process, so all tabs may share it. An API token stays in one tab. */
export function tokenStorage(): Storage {
  return relayedHost() === undefined ? sessionStorage : localStorage;
}
