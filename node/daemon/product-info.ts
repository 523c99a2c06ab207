import { readFileSync } from 'node:fs';
import * as os from 'node:os';

import type { ProductInfo } from '../httpapi/parts.ts';

const goArchitectures: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

/**
 * Collects Shoal's version and the host's details, which `/version` and `/info` show while the
 * engine is down.
 */
export function productInfo(version: string, hostname: string): ProductInfo {
  return {
    version,
    gitCommit: '',
    buildTime: '',
    nodeVersion: process.versions.node,
    hostname,
    arch: goArchitectures[process.arch] ?? process.arch,
    machine: os.machine(),
    kernelVersion: os.release(),
    operatingSystem: systemName(),
    cpus: os.availableParallelism(),
    memoryBytes: os.totalmem(),
  };
}

/** Returns the OS name from os-release(5), or else the kernel's name. */
function systemName(): string {
  try {
    const match = /^PRETTY_NAME="?([^"\n]*)"?$/m.exec(readFileSync('/etc/os-release', 'utf8'));
    return match?.[1] ?? os.type();
  } catch {
    return os.type();
  }
}
