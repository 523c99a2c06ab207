import { dirname } from 'node:path';

import { ShoalError } from '../../common/pure/errors.ts';
import { asId, type NodeId } from '../../common/pure/ids.ts';
import type { Disk } from '../../common/ports/disk.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import type { Identity, KnownManager } from '../roles/identity.ts';
import { seal, unseal } from './seal.ts';
import { parseMachine } from './machine.ts';

const plainVersion = 1;
/**
 * Version of an identity file whose keys are encrypted with the unlock key. An older release
 * refuses it and asks for an upgrade.
 */
const sealedVersion = 2;
const fileName = 'identity.json';
export const dataKeyBytes = 32;

/** The secret parts of an identity. */
type Keys = Pick<Identity, 'privateKeyPem' | 'dataKey' | 'unlockKey'>;

/** Stores the node's identity in one file of mode 0600 in `directory`, written atomically. */
export class IdentityFile {
  readonly #disk: Disk;
  readonly #directory: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /**
   * Returns undefined if there is no identity.
   * @param unlockKey needed only if the keys are sealed
   * @throws ShoalError `locked` without a needed key, `unauthenticated` for a wrong one, `corrupt`, `dataRootTooNew`
   */
  async load(unlockKey?: string): Promise<Identity | undefined> {
    const path = this.#path;
    const fields = await this.#read();
    if (fields === undefined) return undefined;
    const keys = isSealed(fields) ? unsealKeys(fields, path, unlockKey) : parseKeys(fields, path);
    return parseIdentity(fields, keys, path);
  }

  /** Returns the identity with empty keys if its keys are sealed, otherwise undefined. The result must never be saved. @throws as `load` */
  async loadLocked(): Promise<Identity | undefined> {
    const fields = await this.#read();
    if (fields === undefined || !isSealed(fields)) return undefined;
    return parseIdentity(fields, { privateKeyPem: '', dataKey: new Uint8Array(0) }, this.#path);
  }

  /** Writes the identity. It is durable once the promise resolves. */
  async save(identity: Identity): Promise<void> {
    await this.#disk.makeDirectory(this.#directory);
    await this.#disk.syncDirectory(dirname(this.#directory));
    const bytes = Buffer.from(JSON.stringify(toJson(identity), undefined, 2));
    await replaceFile(this.#disk, { path: this.#path }, (file) => file.write(0, bytes));
  }

  /** Deletes the identity file. Idempotent. */
  async remove(): Promise<void> {
    if (!(await this.#disk.exists(this.#path))) return;
    await this.#disk.remove(this.#path);
    await this.#disk.syncDirectory(this.#directory);
  }

  async #read(): Promise<ReadonlyMap<string, unknown> | undefined> {
    const path = this.#path;
    const bytes = await unlessCode('notFound', this.#disk.readFile(path));
    if (bytes === undefined) return undefined;
    const fields = parseFields(bytes, path);
    const version = wholeNumber(fields.get('version'));
    if (version === undefined) throw damaged(path, undefined);
    if (version <= sealedVersion) return fields;
    throw new ShoalError(
      'dataRootTooNew',
      'the identity file was written by a newer version: upgrade this node',
      { fields: { path } },
    );
  }

  get #path(): string {
    return `${this.#directory}/${fileName}`;
  }
}

function toJson(identity: Identity): Record<string, unknown> {
  const { privateKeyPem, dataKey, unlockKey = '', ...rest } = identity;
  const keys = { privateKeyPem, dataKey: Buffer.from(dataKey).toString('base64') };
  if (unlockKey === '') return { version: plainVersion, ...rest, ...keys };
  return { version: sealedVersion, ...rest, sealedKeys: seal(JSON.stringify(keys), unlockKey) };
}

function isSealed(fields: ReadonlyMap<string, unknown>): boolean {
  return fields.get('version') === sealedVersion;
}

function unsealKeys(fields: ReadonlyMap<string, unknown>, path: string, unlockKey?: string): Keys {
  if (unlockKey === undefined) throw new ShoalError('locked', 'this node is locked');
  const sealed = fields.get('sealedKeys');
  const opened = typeof sealed === 'string' ? unseal(sealed, unlockKey) : 'damaged';
  if (opened === 'damaged') throw damaged(path, undefined);
  if (opened === 'wrongKey')
    throw new ShoalError('unauthenticated', 'swarm could not be unlocked: invalid key provided');
  return { ...parseKeys(parseFields(Buffer.from(opened.text), path), path), unlockKey };
}

function parseKeys(fields: ReadonlyMap<string, unknown>, path: string): Keys {
  const privateKeyPem = fields.get('privateKeyPem');
  const encoded = fields.get('dataKey');
  if (typeof privateKeyPem !== 'string' || typeof encoded !== 'string')
    throw damaged(path, undefined);
  const dataKey = new Uint8Array(Buffer.from(encoded, 'base64'));
  if (dataKey.length !== dataKeyBytes) throw damaged(path, undefined);
  return { privateKeyPem, dataKey };
}

function parseIdentity(fields: ReadonlyMap<string, unknown>, keys: Keys, path: string): Identity {
  const text = (name: string): string => {
    const value = fields.get(name);
    if (typeof value !== 'string') throw damaged(path, undefined);
    return value;
  };
  const advertiseInterface = fields.get('advertiseInterface');
  const dataPath = fields.get('dataPath');
  const machine = parseMachine(fields.get('machine'));
  const member = parseMember(fields, asId(text('nodeId')), text('advertiseAddress'));
  if (member === undefined) throw damaged(path, undefined);
  return {
    nodeId: asId(text('nodeId')),
    clusterId: asId(text('clusterId')),
    ...member,
    certificatePem: text('certificatePem'),
    trustRootPem: text('trustRootPem'),
    ...keys,
    advertiseAddress: text('advertiseAddress'),
    ...(typeof advertiseInterface === 'string' ? { advertiseInterface } : {}),
    ...(typeof dataPath === 'string' ? { dataPath } : {}),
    ...(machine && { machine }),
    listenAddress: text('listenAddress'),
  };
}

type Member = Pick<
  Identity,
  | 'role'
  | 'raftId'
  | 'founderRaftId'
  | 'incarnation'
  | 'recoversAs'
  | 'divergedRaftId'
  | 'hasLog'
  | 'managers'
>;

/**
 * Parses the node's role and Raft ids; undefined if they are invalid. A file without a role is from
 * an early version, in which every node was its swarm's first manager.
 */
function parseMember(
  fields: ReadonlyMap<string, unknown>,
  nodeId: NodeId,
  address: string,
): Member | undefined {
  const raftId = wholeNumber(fields.get('raftId'));
  if (!fields.has('role')) {
    if (raftId === undefined) return undefined;
    const managers = [{ nodeId, address, raftId }];
    return {
      role: 'manager',
      raftId,
      founderRaftId: raftId,
      incarnation: 1,
      hasLog: true,
      managers,
    };
  }
  const role = fields.get('role');
  const incarnation = wholeNumber(fields.get('incarnation'));
  const managers = parseManagers(fields.get('managers'));
  if (incarnation === undefined || managers === undefined) return undefined;
  if (role === 'worker')
    return { role, raftId: 0, founderRaftId: 0, incarnation, hasLog: false, managers };
  const founderRaftId = wholeNumber(fields.get('founderRaftId'));
  const hasLog = fields.get('hasLog');
  const isWhole = role === 'manager' && typeof hasLog === 'boolean';
  if (!isWhole || raftId === undefined || founderRaftId === undefined) return undefined;
  const recoversAs = wholeNumber(fields.get('recoversAs'));
  const divergedRaftId = wholeNumber(fields.get('divergedRaftId'));
  return { role, raftId, founderRaftId, incarnation, recoversAs, divergedRaftId, hasLog, managers };
}

function parseManagers(value: unknown): readonly KnownManager[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const managers = (value as readonly unknown[]).map(parseManager);
  return managers.every((manager) => manager !== undefined) ? managers : undefined;
}

function parseManager(value: unknown): KnownManager | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { nodeId, address, raftId } = value as Readonly<Record<string, unknown>>;
  const number = wholeNumber(raftId);
  if (typeof nodeId !== 'string' || typeof address !== 'string' || number === undefined)
    return undefined;
  return { nodeId: asId(nodeId), address, raftId: number };
}

function parseFields(bytes: Uint8Array, path: string): ReadonlyMap<string, unknown> {
  let content: unknown;
  try {
    content = JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (cause) {
    throw damaged(path, cause);
  }
  if (typeof content !== 'object' || content === null) throw damaged(path, undefined);
  return new Map(Object.entries(content));
}

/** Returns `value` if it is a positive integer, otherwise undefined. */
function wholeNumber(value: unknown): number | undefined {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 1 ? value : undefined;
}

function damaged(path: string, cause: unknown): ShoalError {
  return new ShoalError(
    'corrupt',
    'the identity file is damaged: restore it from a backup, or leave the swarm with --force and join again',
    {
      fields: { path },
      cause,
    },
  );
}
