import { createHmac, hash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import {
  clusterRepository,
  imagesRepository,
  volumeRepository,
} from '../../../../manager/backups/repository/repositories.ts';

const storage = { location: '/backup', masterPassword: 'master', environment: new Map() };

describe('the repositories below a location', () => {
  it.each(['master', 'pässword with spaces', 'x'.repeat(64), 'x'.repeat(65)])(
    'have the HMAC of their folder as their password, for the master password %s',
    (masterPassword) => {
      const { password } = volumeRepository({ ...storage, masterPassword }, 'db');
      expect(password).toBe(createHmac('sha256', masterPassword).update('volume-db').digest('hex'));
    },
  );

  it.each([
    ['/backup/', '/backup/volume-db'],
    ['s3:https://storage.example/bucket', 's3:https://storage.example/bucket/volume-db'],
    ['sftp:user@vault:', 'sftp:user@vault:volume-db'],
    ['b2:bucket', 'b2:bucket:volume-db'],
    ['b2:bucket:shoal', 'b2:bucket:shoal/volume-db'],
    ['gs:bucket', 'gs:bucket:/volume-db'],
  ])('lie one level below %s', (location, expected) => {
    expect(volumeRepository({ ...storage, location }, 'db').location).toBe(expected);
  });

  it('give a host path a readable folder with a digest', () => {
    const digest = hash('sha256', '/srv/my pg').slice(0, 16);
    const { location } = volumeRepository(storage, '/srv/my pg');
    expect(location).toBe(`/backup/path-srv-my-pg-${digest}`);
  });

  it('share neither a folder nor a password', () => {
    const names = ['cluster', 'images', '/a/b', '/a-b', '/../cluster', 'x'.repeat(255)];
    const all = [
      ...names.map((name) => volumeRepository(storage, name)),
      clusterRepository(storage),
      imagesRepository(storage),
    ];
    expect(new Set(all.map(({ location }) => location)).size).toBe(all.length);
    expect(new Set(all.map(({ password }) => password)).size).toBe(all.length);
    for (const { location } of all) expect(location).toMatch(/^\/backup\/[\w-]{1,255}$/);
  });
});
