/** Matches a well-formed address with a query, in which an "@" does not end the credentials. */
const beforeQuery = /^((?:[^/]*@)?[\w.-]+(?::\d+)?\/[^?@]*)\?\w+=.*/s;

/**
 * Writes a git remote as `HOST/PATH`, without its scheme, credentials and port, so that the ssh and
 * https forms of one repository are equal. A result is its own plain form.
 */
export function plainRemote(url: string): string {
  const text = url.trim();
  const path = /^[./]/.test(text) ? text : hostAndPath(text);
  return path.replaceAll(/\/+/g, '/').replace(/\/?(?:\.git)?\/?$/, '');
}

function hostAndPath(url: string): string {
  const [, afterScheme] = url.split(/:\/\/(.*)/s);
  // A password may contain an unescaped "/" or "@". The arguments of a remote helper may be secret too.
  const bare = (afterScheme ?? url)
    .replace(beforeQuery, '$1')
    .replace(/^.*@/s, '')
    .replace(/[?#\s].*/s, '');
  const separator = afterScheme === undefined ? /^(\[.*?\]|[^/:[]+):/ : /^([^/]+):\d*\//;
  return bare.replace(separator, '$1/');
}

/** Compares plain remotes. GitHub, GitLab, Azure DevOps and Bitbucket have other hosts or paths for ssh. */
export function isSameRemote(one: string, other: string): boolean {
  const key = (remote: string): string =>
    remote
      .toLowerCase()
      .replace(/^(?:ssh|altssh|www)\./, '')
      .replace(/^([^/]+)\/(?:v3|scm)\//, '$1/')
      .replace('/_git/', '/');
  const left = key(one);
  const right = key(other);
  return left === right || isAliasOf(left, right) || isAliasOf(right, left);
}

/** True if the path is the same and the host is named like a `Host` of ~/.ssh/config, such as `work` or `github.com-work`. */
function isAliasOf(aliased: string, remote: string): boolean {
  const [alias = '', path] = aliased.split(/\/(.*)/s);
  const [host = '', otherPath] = remote.split(/\/(.*)/s);
  if (path !== otherPath || !/\w\.\w/.test(host)) return false;
  return /^[\w-]+$/.test(alias.replace(`${host}-`, ''));
}
