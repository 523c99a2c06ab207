// Images of real servers, built from Debian's packages. In each loader, `files` adds files or replaces the default ones.
import { readdir, realpath } from 'node:fs/promises';
import { basename } from 'node:path';

import { loadDebianImage, type DebianImage, type ImageFiles } from './debian-image.ts';

const nginxConfig = `daemon off;
events {}
http {
  access_log off;
  include /etc/nginx/conf.d/*.conf;
}
`;

/** Loads nginx. It reads `/etc/nginx/conf.d/*.conf`, where `default.conf` answers with the host name on port 80. */
export async function loadNginxImage(
  socketPath: string,
  reference: string,
  files: ImageFiles = {},
): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/sbin/nginx'],
    files: {
      '/etc/nginx/nginx.conf': nginxConfig,
      '/etc/nginx/conf.d/default.conf': 'server { listen 80; return 200 "$hostname\\n"; }\n',
      ...files,
    },
    setup: 'mkdir -p var/lib/nginx var/log/nginx',
    changes: ['ENV PATH=/usr/sbin:/bin', 'CMD ["nginx"]'],
  });
}

const pythonPackages = '/usr/lib/python3/dist-packages';
const wsgiApp = `import socket

def app(environ, start_response):
    body = (socket.gethostname() + "\\n").encode()
    start_response("200 OK", [("Content-Length", str(len(body)))])
    return [body]
`;

/**
 * Loads gunicorn with `python3` and its standard library. It serves `app` of `/app/app.py` on port 8000, which answers with the host name.
 * Further options go into the variable `GUNICORN_CMD_ARGS`.
 */
export async function loadGunicornImage(
  socketPath: string,
  reference: string,
  files: ImageFiles = {},
  { programs = [], trees = [] }: Partial<Pick<DebianImage, 'programs' | 'trees'>> = {},
): Promise<void> {
  const library = `/usr/lib/${basename(await realpath('/usr/bin/python3'))}`;
  // Depending on its version, gunicorn imports `pkg_resources` or `packaging`.
  const packages = (await readdir(pythonPackages))
    .filter((name) => /^(?:gunicorn|pkg_resources$|packaging$)/.test(name))
    .map((name) => `${pythonPackages}/${name}`);
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/python3', `${library}/lib-dynload/*.so`, ...programs],
    trees: ['/usr/bin/gunicorn', library, ...packages, ...trees],
    files: { '/app/app.py': wsgiApp, ...files },
    setup: `rm -rf .${library}/config-* .${library}/test`,
    changes: [
      'ENV PATH=/usr/bin:/bin',
      'WORKDIR /app',
      'CMD ["gunicorn", "--bind", ":8000", "app:app"]',
    ],
  });
}

/** Loads `redis-server` and `redis-cli`. The server listens on port 6379 without a password and keeps its files in `/data`. */
export async function loadRedisImage(
  socketPath: string,
  reference: string,
  files: ImageFiles = {},
): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    files,
    changes: [
      'ENV PATH=/usr/bin:/bin',
      'WORKDIR /data',
      'CMD ["redis-server", "--protected-mode", "no"]',
    ],
  });
}

/** Loads the `traefik` of the PATH, which is linked statically. */
export async function loadTraefikImage(socketPath: string, reference: string): Promise<void> {
  await loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/env'],
    setup: 'strip -o traefik "$(command -v traefik)"',
    changes: ['ENTRYPOINT ["/traefik"]'],
  });
}
