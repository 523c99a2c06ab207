// Changes the owners in a tar stream. A `chown` after unpacking would clear setuid bits and capabilities, and miss ACLs.
import { ShoalError } from '../../../common/pure/errors.ts';
import { blockBytes, padded } from '../../../common/run/image-archive/tar.ts';

export type IdMap = (id: number, kind: 'uid' | 'gid') => number;

const paxBytesMax = 16_777_216;
/** Offsets in a header. The last two say that a block with more of a GNU sparse file's map follows. */
const at = { uid: 108, gid: 116, size: 124, checksum: 148, type: 156, map: 482, nextMap: 504 };
const aclKinds: Partial<Record<number, 'uid' | 'gid'>> = { 2: 'uid', 8: 'gid' };

/** @throws ShoalError `invalidArgument` for a damaged header. An archive that is cut passes as it is. */
export async function* withOwners(
  archive: AsyncIterable<Uint8Array>,
  map: IdMap,
): AsyncGenerator<Uint8Array> {
  let rest = Buffer.alloc(0);
  let dataBytes = 0;
  let isInMap = false;
  let paxSize: number | undefined;
  for await (const bytes of archive) {
    rest = Buffer.concat([rest, bytes]);
    const done: Buffer[] = [];
    const take = (length: number): Buffer => {
      const part = rest.subarray(0, length);
      rest = rest.subarray(length);
      return part;
    };
    while (rest.length >= blockBytes) {
      const header = rest.subarray(0, blockBytes);
      if (isInMap || (dataBytes === 0 && header.every((byte) => byte === 0))) {
        isInMap = header[at.nextMap] !== 0;
        done.push(take(blockBytes));
        continue;
      }
      if (dataBytes > 0) {
        const data = take(Math.min(dataBytes, rest.length - (rest.length % blockBytes)));
        dataBytes -= data.length;
        done.push(data);
        continue;
      }
      const type = header.toString('latin1', at.type, at.type + 1);
      const size = numberAt(header, at.size, 12);
      if (numberAt(header, at.checksum, 8) !== checksumOf(header)) throw damaged();
      if (type === 'x' || type === 'g') {
        if (size > paxBytesMax) throw damaged();
        if (rest.length < blockBytes + padded(size)) break;
        const pax = mappedPax(
          take(blockBytes + padded(size)).subarray(blockBytes, blockBytes + size),
          map,
        );
        paxSize = pax.size;
        setNumber(header, at.size, 12, pax.records.length);
        done.push(header, Buffer.concat([pax.records], padded(pax.records.length)));
        continue;
      }
      if (type !== 'L' && type !== 'K')
        for (const kind of ['uid', 'gid'] as const)
          setNumber(header, at[kind], 8, map(numberAt(header, at[kind], 8), kind));
      // Links, devices, directories and pipes have no data.
      dataBytes = /[1-6]/.test(type) ? 0 : padded(paxSize ?? size);
      [paxSize, isInMap] = [undefined, type === 'S' && header[at.map] !== 0];
      done.push(take(blockBytes));
    }
    if (done.length > 0) yield Buffer.concat(done);
  }
  if (rest.length > 0) yield rest;
}

/** Maps the records `LENGTH KEY=VALUE\n` of an extended header, and returns the size that they give the next file. */
function mappedPax(data: Buffer, map: IdMap): { records: Buffer; size: number | undefined } {
  let text = data.toString('latin1');
  let records = '';
  let size: number | undefined;
  while (text !== '') {
    const [start = '', length, key = ''] = /^(\d+) ([^=]+)=/.exec(text) ?? [];
    if (text[Number(length) - 1] !== '\n' || Number(length) <= start.length) throw damaged();
    let value = text.slice(start.length, Number(length) - 1);
    text = text.slice(Number(length));
    if (key === 'size') size = Number(value);
    if (key === 'uid' || key === 'gid') value = String(map(Number(value), key));
    if (key.startsWith('SCHILY.xattr.system.posix_acl_')) value = mappedAcl(value, map);
    const record = ` ${key}=${value}\n`;
    records += `${record.length + String(record.length + String(record.length).length).length}${record}`;
  }
  return { records: Buffer.from(records, 'latin1'), size };
}

/** The kernel's form of an ACL has a version, and then a tag, permissions and an id for each entry. */
function mappedAcl(value: string, map: IdMap): string {
  const acl = Buffer.from(value, 'latin1');
  for (let entry = 4; entry + 8 <= acl.length; entry += 8) {
    const kind = aclKinds[acl.readUInt16LE(entry)];
    if (kind) acl.writeUInt32LE(map(acl.readUInt32LE(entry + 4), kind), entry + 4);
  }
  return acl.toString('latin1');
}

/** A number is octal, or binary after a byte with the highest bit. */
function numberAt(header: Buffer, offset: number, length: number): number {
  if (header.readUInt8(offset) >= 0x80) return header.readUIntBE(offset + length - 6, 6);
  return Number.parseInt(header.toString('latin1', offset, offset + length), 8) || 0;
}

/** Also renews the checksum. */
function setNumber(header: Buffer, offset: number, length: number, value: number): void {
  header.fill(0, offset, offset + length);
  if (value < 8 ** (length - 1)) header.write(value.toString(8).padStart(length - 1, '0'), offset);
  else header.fill(0x80, offset, offset + 1).writeUIntBE(value, offset + length - 6, 6);
  header.write(`${checksumOf(header).toString(8).padStart(6, '0')}\0 `, at.checksum);
}

/** The checksum's own field counts as spaces. */
function checksumOf(header: Buffer): number {
  return Buffer.from(header)
    .fill(' ', at.checksum, at.type)
    .reduce((sum, byte) => sum + byte, 0);
}

function damaged(): ShoalError {
  return new ShoalError('invalidArgument', 'the input is not a tar archive, or is damaged');
}
