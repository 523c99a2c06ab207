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
  const bare = (afterScheme ?? url).replace(/^.*@/s, '').replace(/[?#\s].*/s, '');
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
  return key(one) === key(other);
}
