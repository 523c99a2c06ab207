/** What a checkout says about its version. */
export interface Checkout {
  readonly version: string;
  readonly lockedVersion: string;
  readonly changelog: string;
  /** The output of `git status --porcelain`. */
  readonly changes: string;
}

/** Says why the checkout cannot be released. The list is empty if it can. */
export function releaseErrors(checkout: Checkout): string[] {
  const { version, lockedVersion, changelog, changes } = checkout;
  const [newest, ...older] = changelog
    .split(/^## /m)
    .slice(1)
    .map((section) => ({
      version: /^\[(.*?)\]/.exec(section)?.[1] ?? '',
      hasDate: /^\S+ - \d{4}-\d\d-\d\d\s/.test(section),
      hasEntries: /^- /m.test(section),
    }));
  const later = older.find(
    (one) => one.version.localeCompare(version, 'en', { numeric: true }) >= 0,
  );
  const errors: string[] = [];
  if (!/^\d+\.\d+\.\d+$/.test(version))
    errors.push(`package.json: the version ${version} is not MAJOR.MINOR.PATCH`);
  if (lockedVersion !== version)
    errors.push(`package-lock.json has the version ${lockedVersion}: run "npm install"`);
  if (newest?.version !== version || !newest.hasDate)
    errors.push(`CHANGELOG.md: the first section must be "## [${version}] - YYYY-MM-DD"`);
  else if (!newest.hasEntries) errors.push(`CHANGELOG.md lists no change for ${version}`);
  if (later !== undefined)
    errors.push(`CHANGELOG.md: ${later.version} is already released, so raise the version`);
  if (changes !== '') errors.push('the checkout has uncommitted changes: see "git status"');
  return errors;
}
