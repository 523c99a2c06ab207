// Everyday words for the topics of each guide, which the search counts as part of its title.
// They are for readers who do not know the manual's terms yet. List topics, not questions.
export const keywords: Readonly<Record<string, string>> = {
  'repository/README.md':
    'overview, comparison, alternative, Kubernetes, Coolify, limitations, mature, licence, performance, try locally',
  'start/install.md':
    'download, requirements, supported systems, Linux, Ubuntu, Debian, Mac, Windows, ARM, try locally, uninstall',
  'start/tutorial.md': 'get started, quick start, begin, first app, example, walkthrough',
  'start/concepts.md': 'glossary, terms, meaning, explain, stack, task, manager, worker, release',
  'start/cluster-up.md':
    'create cluster, first server, provision, ssh key, server size, requirements, cloud provider',
  'start/from-compose.md': 'existing project, existing Compose file, convert, migrate, switch',
  'start/migrating.md': 'Docker Swarm, existing swarm, import, switch',
  'guides/production.md': 'checklist, go live, launch, best practice, high availability, ready',
  'guides/deploy.md':
    'ship code, push code, redeploy, dry run, preview changes, diff, zero downtime, rollback, undo, previous version, failed migration, config file, bind mount',
  'guides/secrets.md':
    'env file, environment variable, password, API key, token, credentials, change secret, rotate secret, configuration',
  'guides/images.md': 'Dockerfile, build, private registry, Docker Hub, ghcr, pull, architecture',
  'guides/updates.md': 'automatic updates, Watchtower, latest tag, newer image, outdated, patch',
  'guides/ci.md': 'continuous deployment, pipeline, git push, pull request, branch, review app',
  'guides/staging.md': 'test with production data, clone, copy database, rehearse migration',
  'guides/clusters.md':
    'several environments, staging and production, switch cluster, wrong cluster',
  'guides/compose.md':
    'shell, exec, console, one-off script, restart app, stop app, start app, remove app, list running, local port, connect database, CPU usage, copy file',
  'guides/logs.md': 'output, tail, follow, stdout, grep, old logs, crash reason, retention',
  'guides/jobs.md':
    'cron job, scheduled task, run command every night, every hour, daily, background job, database migration, run once, time zone',
  'guides/networking.md':
    'expose port, open port, TCP, UDP, firewall, ufw, DNS name, internal, private network, connect services, isolate',
  'guides/dashboard.md': 'web interface, browser, graphs, charts, usage',
  'guides/services.md':
    'replicas, copies, scale up, scale down, specific server, every server, constraint, health check, wait until ready, depends_on, graceful shutdown, restart policy',
  'guides/rollouts.md':
    'canary, blue green, split traffic, share of visitors, error rate, automatic undo',
  'guides/autoscaling.md': 'scale automatically, load, traffic spike, idle, sleep',
  'guides/memory.md': 'RAM, OOM, resource limit, leak, killed',
  'guides/http-routes.md':
    'domain, subdomain, DNS, reverse proxy, several sites, path prefix, basic auth, password protect, allow IP, block IP, restrict, rate limit, timeout, upload size, 413, 429, WebSocket',
  'guides/https.md':
    "SSL, TLS, Let's Encrypt, ACME, certificate expired, browser warning, not secure, self-signed, wildcard",
  'guides/site-rules.md': 'CORS, HSTS, security headers, www, redirect, gzip, cache headers',
  'guides/forward-auth.md': 'authentication, protect site, SSO, OAuth, Authelia',
  'guides/maintenance.md': 'maintenance mode, custom error page, site offline',
  'guides/load-balancers.md': 'CDN, real client IP, X-Forwarded-For, trusted proxy, DNS failover',
  'guides/floating-address.md': 'virtual IP, failover IP, keepalived',
  'guides/volumes.md':
    'persistent storage, store data, uploads, files, database, Postgres, MySQL, Redis, move data, shared storage, NFS',
  'guides/backup.md':
    'S3, bucket, snapshot, dump, restore, test backup, retention, nightly, off-site',
  'guides/postgres-upgrade.md': 'Postgres major version',
  'guides/standby.md': 'database failover, replication, highly available database, DRBD',
  'guides/monitoring.md':
    'status, healthy, ok, check cluster, overview, warnings, single point of failure',
  'guides/notifications.md': 'alert, e-mail, Slack, chat, message, get told, site down, uptime',
  'guides/prometheus.md': 'metrics, monitoring, graphs, Grafana',
  'guides/timeline.md': 'audit log, history, who deployed, who changed, events',
  'guides/nodes.md':
    'add server, second server, remove server, replace server, server maintenance, server offline, manager, worker, quorum, high availability',
  'guides/upgrading.md':
    'update Shoal, Shoal version, restart server, kernel update, OS update, security patches',
  'guides/disk-space.md': 'disk full, no space left, prune, clean up, old images',
  'guides/operations.md': 'systemd, daemon configuration, data directory',
  'guides/remote-api.md':
    'team, colleague, user, permission, role, read-only, revoke access, second computer, Docker CLI, Docker context',
  'guides/security.md':
    'secure, safe, hardening, encrypted traffic, WireGuard, at rest, offboarding, employee leaves, remove ssh access',
  'guides/troubleshooting.md':
    'error, not working, debug, stuck, deploy failed, site down, unreachable, not starting, keeps restarting, 404, 502, 503, bad gateway',
  'guides/troubleshooting-network.md':
    'cannot connect, connection timeout, blocked port, unreachable',
  'guides/recovery.md':
    'disaster recovery, server down, server crashed, all servers lost, lost manager, rebuild cluster, deleted data, corrupt data, power cut',
  'reference/install.md': 'supported systems, distribution, Fedora, ARM, systemd unit, NAT, sudo',
  'reference/compose-keys.md': 'supported, unsupported, ignored, Compose features, compatible',
  'reference/x-shoal.md': 'all options, settings, configuration reference',
  'reference/cli.md': 'all commands, command line, CLI, flags',
};
