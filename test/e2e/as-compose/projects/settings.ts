/** Variables, users, limits, secrets and images. */
import { override, type Projects } from '../project.ts';

const status = `grep -E '^(Cap|NoNewPrivs|Seccomp:|Umask)' /proc/1/status | tr : =`;

export const settings: Projects = {
  variables: {
    services: {
      app: {
        env_file: ['app.env', { path: 'missing.env', required: false }],
        environment: {
          TAG: 'v$TAG',
          BOTH: 'inline',
          EMPTY: '',
          UNSET: null,
          FROM_IMAGE: null,
          TEXT: 'a=b "c" $$d {{.Name}} é\nsecond line',
        },
        labels: { 'test.rule': 'Host(`$TAG`) {{x}}' },
      },
    },
    files: `echo TAG=1 >.env; printf 'BOTH=file\\nQUOTED="a b" # note\\n' >app.env`,
    edit: 'echo TAG=2 >.env; echo ADDED=1 >app.env',
    shows: ['app env TAG=v2', 'app env QUOTED=a b', 'app env BOTH=inline'],
    differences: [{ facts: /FROM_IMAGE/, plan: "does not unset the image's" }],
  },
  user: {
    services: { app: { user: 'app', group_add: ['77'], working_dir: '/m/work' } },
    edit: override({ app: { user: '1234:5678' } }),
    shows: ['app env HOME=/home/app', 'app env PWD=/m/work'],
  },
  process: {
    services: {
      app: { init: true, tty: true, stdin_open: true, entrypoint: 'serve', command: '"a b" 81' },
    },
    probes: {
      app: `echo "pid 1=$(tr '\\0' , </proc/1/cmdline)"; echo "in=$(readlink /proc/1/fd/0)"`,
    },
    shows: ['app in=/dev/pts/0'],
  },
  hardened: {
    services: {
      app: {
        read_only: true,
        tmpfs: ['/tmp', '/m/run:mode=0710,uid=2000,size=1m,exec'],
        volumes: [{ type: 'tmpfs', target: '/m/long', tmpfs: { size: '2m' } }],
        cap_drop: ['ALL'],
        cap_add: ['chown'],
        security_opt: ['no-new-privileges:true'],
      },
    },
    probes: {
      app: `${status}; writable / /tmp; awk '$2 ~ "^/(m/|tmp)" { print $2 "=" $4 }' /proc/mounts`,
    },
    shows: ['app writable /=no', 'app NoNewPrivs=1', 'app owner /m/run=2000:0'],
  },
  limits: {
    services: {
      app: {
        ulimits: { nofile: { soft: 500, hard: 600 } },
        sysctls: { 'net.core.somaxconn': 321 },
        shm_size: '8m',
        mem_limit: '64m',
        cpus: 0.5,
        pids_limit: 99,
        oom_score_adj: 100,
      },
    },
    probes: {
      app: `${status}; echo "files=$(ulimit -Sn) $(ulimit -Hn)"; echo "shm=$(stat -fc %b /dev/shm)"
        cd /sys/fs/cgroup
        grep -s . /proc/sys/net/core/somaxconn /proc/1/oom_score_adj *.max pids/*.max memory/*.limit_in_bytes cpu/*quota_us | tr : =`,
    },
    shows: ['app files=500 600', 'app /proc/sys/net/core/somaxconn=321'],
  },
  'secret-files': {
    services: {
      app: { secrets: ['plain', 'key'], configs: [{ source: 'run', target: '/m/run' }] },
    },
    top: {
      secrets: { plain: { file: 'plain' }, key: { file: 'key' } },
      configs: { run: { file: 'run' } },
    },
    files: 'echo one | tee plain key run; chmod 600 key; chown 2000:2000 key; chmod 755 run',
    shows: ['app mode /run/secrets/key=-rw-------', 'app mode /m/run=-rwxr-xr-x'],
    differences: [{ facts: /^app (?:mode|owner) /, plan: 'loses its mode and owner' }],
  },
  'inline-secrets': {
    services: {
      app: {
        secrets: [{ source: 'token', target: 'renamed', uid: '2000', gid: '50', mode: '0440' }],
        configs: [{ source: 'site', target: '/m/site.conf' }],
      },
    },
    top: {
      secrets: { token: { environment: 'TOKEN' } },
      configs: { site: { content: 'is $TOKEN' } },
    },
    files: 'echo TOKEN=one >.env',
    edit: `echo TOKEN=two >.env; ${override({ app: { environment: { EDITED: 'yes' } } })}`,
    shows: ['app owner /run/secrets/renamed=2000:50', 'app content /m/site.conf=is two'],
  },
  built: {
    services: { app: { image: undefined, build: { context: '.', args: { BASE: '$IMAGE' } } } },
    files: `echo one >page; printf 'ARG BASE\\nFROM $BASE\\nCOPY page /m/\\nUSER app\\n' >Dockerfile`,
    edit: 'echo two >page',
    shows: ['app content /m/page=two'],
  },
};
