// What `shoal dashboard` and the page that it relays agree on.

/** The key of the token in the browser's web storage. */
export const tokenStorageKey = 'shoal.token';
/** The `<meta>` element that marks a relayed page. Its content is the manager's host name, or empty. */
export const relayMetaName = 'shoal-relay';
