// `x-shoal.updates`, and the versions that an update compares.
import { expect, test } from 'vitest';
import { translateProject } from '../../../../cli/compose/translate/translate.ts';
import { systemCalendar } from '../../../../common/platform/calendar.ts';
import {
  majorVersionIn,
  stepBetween,
  tagFixesMajor,
  tagFixesVersion,
  versionOfTag,
  whyForbidden,
} from '../../../../common/pure/volumes/database-versions.ts';
import { newerTags } from '../../../../common/pure/images/tag-versions.ts';
import {
  isWindowOpen,
  parseUpdateSchedule,
} from '../../../../common/pure/images/update-schedule.ts';

const keyed = (updates) => ({ 'x-shoal': { updates } });
const translate = (services, updates?) =>
  translateProject({ name: 'shop', services, ...keyed(updates) }, {});

test('a service follows its own key, then one with its image, then the project', () => {
  const services = {
    web: { image: 'app', ...keyed(' apply 03:00-05:00 ') },
    seed: { image: 'app:latest', profiles: ['tools'] },
    db: { image: 'db', ...keyed(false) },
    cache: { image: 'cache' },
    built: { build: { context: '.' } },
  };
  expect(translate(services, 'Notify').request.Updates).toEqual({
    Services: ['web', 'db', 'cache', 'built'],
    Schedules: { web: 'apply 03:00-05:00', seed: 'apply 03:00-05:00', cache: 'notify' },
  });
});

test.each([
  ['apply', 'with a window'],
  [true, 'with a window'],
  [{ mode: 'apply' }, 'with a window'],
  ['apply 03:00-03:00', 'at least 10 minutes'],
  ['apply 03:00-05:00 after 31d', 'from 0s to 30d'],
  ['off', 'web has the same image'],
])('%j is refused', (value, text) => {
  const { findings } = translate({
    web: { image: 'app', ...keyed('notify') },
    job: { image: 'app', ...keyed(value) },
  });
  expect(JSON.stringify(findings)).toContain(text);
});

// 2030-01-05 is a Saturday.
test.each([
  ['apply Sat 23:00 - 1:00', '2030-01-06T00:59Z', true],
  ['apply Sat 23:00-01:00', '2030-01-06T01:00Z', false],
  ['apply Sat 23:00-01:00', '2030-01-05T00:30Z', false],
  ['apply Sat-Sun 03:00-05:00', '2030-01-06T03:00Z', true],
  ['apply mon-fri 03:00-05:00', '2030-01-05T04:00Z', false],
  ['apply 02:00-03:00 Europe/Berlin', '2030-03-31T01:30Z', true],
])('"%s" at %s is open: %s', (text, time, isOpen) => {
  expect(isWindowOpen(systemCalendar, parseUpdateSchedule(text), Date.parse(time))).toBe(isOpen);
});

test.each([
  ['PG_MAJOR=17 PG_VERSION=17.2-1.pgdg120+1', 'PostgreSQL 17 on Debian 12'],
  ['PG_MAJOR=17 PG_VERSION=17.6-1.pgdg12+1', 'PostgreSQL 17 on Debian 12'],
  ['PG_MAJOR=17 PG_VERSION=17.6-1.pgdg13+1', 'PostgreSQL 17 on Debian 13'],
  ['PG_MAJOR=17 PG_VERSION=17.6 DOCKER_PG_LLVM_DEPS=llvm19-dev', 'PostgreSQL 17 on Alpine'],
  ['PG_VERSION=17.4', 'PostgreSQL 17'],
  ['REDIS_VERSION=8.10.1', 'Redis 8.10'],
  ['REDIS_DOWNLOAD_URL=https://github.com/redis/redis/archive/refs/tags/8.0.2.tar.gz', 'Redis 8.0'],
  ['NEO4J_TARBALL=neo4j-community-2025.06.0-unix.tar.gz', 'Neo4j 2025.06'],
  ['MARIADB_VERSION=1:11.4.2+maria~ubu2404', 'MariaDB 11.4'],
  ['MYSQL_MAJOR=innovation MYSQL_VERSION=9.1.0-1.el9', 'MySQL 9.1'],
  ['MYSQL_MAJOR=8.0 MYSQL_VERSION=8.0.32-1.el8', 'MySQL 8.0.32'],
  ['GOSU_VERSION=1.17', ''],
])('an image with %s has the version "%s"', (variables, version) => {
  expect(majorVersionIn(variables.split(' '))).toBe(version);
});

test('only an official tag with the whole major version fixes it', () => {
  const tags = ['postgres:17-alpine', 'postgres:alpine', 'acme/postgres:1', 'mysql:8', 'mysql:8.4'];
  expect(tags.filter(tagFixesMajor)).toEqual(['postgres:17-alpine', 'mysql:8.4']);
});

test('a tag fixes the version only with all that makes a step one-way', () => {
  const tags = [
    'postgres:17',
    'postgres:17.6-trixie',
    'redis:8',
    'redis:8.6',
    'prom/prometheus:v3',
  ];
  expect(tags.filter(tagFixesVersion)).toEqual([tags[1], tags[3], tags[4]]);
});

test.each([
  ['redis:8.6.1', 'redis:8.6.2-alpine', 'none'],
  ['redis:8.8', 'redis:8.10', 'upgrade'],
  ['redis:8', 'redis:7.4', 'downgrade'],
  ['redis:8', 'redis:8.8', 'unknown'],
  ['redis:7.4', 'valkey/valkey:7.2', 'upgrade'],
  ['rabbitmq:4.1-management', 'rabbitmq:4.2-management', 'upgrade'],
  ['postgres:17-bookworm', 'postgres:17-alpine3.22', 'collation'],
  ['postgres:17', 'postgres:17-alpine', 'collation'],
  ['postgres:17', 'postgres:17-trixie', 'unknown'],
  ['mysql:8.0.32', 'mysql:8.0.33', 'upgrade'],
  ['mysql:8.0.40', 'mysql:8.0.34', 'downgrade'],
  ['mysql:8.0.35', 'mysql:8.0.40', 'none'],
  ['mysql:8.0', 'mysql:8.0.40', 'unknown'],
  ['acme/redis:1.0', 'acme/redis:2.0', 'unknown'],
])('from %s to %s is the step %s', (old, next, kind) => {
  const step = stepBetween(versionOfTag(old), versionOfTag(next));
  expect(step.kind ?? step).toBe(kind);
});

test.each([
  ['mongo:6', 'mongo:8', 'deploy MongoDB 7.0 first'],
  ['mongo:4.4', 'mongo:7.0', 'deploy MongoDB 5.0 first'],
  ['mysql:8.0.40', 'mysql:9', 'deploy MySQL 8.4 first'],
  ['rabbitmq:3.12', 'rabbitmq:4.1', 'deploy RabbitMQ 3.13 first'],
  ['influxdb:2.7', 'influxdb:3-core', 'a new volume at /var/lib/influxdb3'],
  ['mongo:7', 'mongo:8.0', undefined],
  ['mysql:8', 'mysql:9.1', undefined],
  ['rabbitmq:3.13', 'rabbitmq:4.2', undefined],
  ['mysql:5.7', 'mariadb:10.11', undefined],
])('the product answers the step from %s to %s with: %s', (old, next, advice) => {
  const why = whyForbidden(stepBetween(versionOfTag(old), versionOfTag(next)));
  expect(why).toEqual(advice && expect.stringContaining(advice));
});

test('the newest tag of a database is one that it can reach in one step', () => {
  expect(newerTags('mongo:6.0', ['6.0', '7.0', '8.0', '8.2']).laterMajor).toBe('7.0');
});
