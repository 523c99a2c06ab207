import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { AccessLogFile } from '../../../worker/proxy/process/http/access-log-file.ts';
import { maxHttpAccessLogBytes } from '../../../worker/proxy/process/http/access-log-file.ts';

/** Opens an access log that is just beyond its size limit. */
function fullLog() {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-access-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'access.log');
  writeFileSync(path, '');
  truncateSync(path, maxHttpAccessLogBytes + 1);
  return { path, log: new AccessLogFile(path) };
}

it('rotates a full access log, and only its owner can read the new one', () => {
  const { path, log } = fullLog();
  writeFileSync(`${path}.1`, 'older');
  log.append('one\n');
  log.flush();
  expect(statSync(`${path}.1`).size).toBe(maxHttpAccessLogBytes + 1);
  expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual(['one\n', 0o600]);
});

it('loses no line when somebody has deleted the full log', () => {
  const { path, log } = fullLog();
  rmSync(path);
  log.append('one\n');
  log.flush();
  expect(readFileSync(path, 'utf8')).toBe('one\n');
});
