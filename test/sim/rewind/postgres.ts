// A model of PostgreSQL's data directory. It writes its log in the real format, and recovers only from those bytes.
import assert from 'node:assert/strict';

const pageBytes = 8192;
const segmentBytes = 2 ** 20;
export const diskBytes = 24 * segmentBytes;
const epochMs = 946_684_800_000;
const managers = { xlog: 0, transaction: 1, heap: 10 };
const switchInfo = 0x40;

const aligned = (position, unit) => Math.ceil(position / unit) * unit;
const headerAt = (position) => (position % segmentBytes === 0 ? 40 : 24);
const hex = (value) => value.toString(16).toUpperCase().padStart(8, '0');
export const lsnOf = (text) =>
  text.split('/').reduce((sum, one) => sum * 2 ** 32 + parseInt(one, 16), 0);

export class Postgres {
  timeline = 1;
  /** By file name. */
  segments = new Map();
  /** The log soon passes 4 GiB, where positions and file names get a second half. */
  end = 2 ** 32 - 2 * segmentBytes;
  checkpointAt = 0;
  /** The id of the last commit, which stands for the whole content. */
  content = 0;
  /** 0 if it was lost, and null if there is none. */
  slot = null;
  /** What a crash leaves of `slot`. */
  savedSlot = null;
  hasOtherSlots = false;
  limit = '-1';

  fileOf(position) {
    const low = Math.floor((position % 2 ** 32) / segmentBytes);
    return hex(this.timeline) + hex(Math.floor(position / 2 ** 32)) + hex(low);
  }

  get keptBytes() {
    return this.slot ? this.end - this.slot : 0;
  }

  copy(): Postgres {
    const segments = new Map(
      this.segments.entries().map(([name, one]) => [name, Buffer.from(one)]),
    );
    return Object.assign(new Postgres(), this, { segments, slot: this.savedSlot });
  }

  /** The record names the commit before it, so that a recovery notices a second history. */
  commit(id, timeMs, sizeBytes) {
    const data = Buffer.alloc(16 + sizeBytes, id);
    data.writeBigInt64LE(BigInt(timeMs - epochMs) * 1000n + 999n);
    data.writeUInt32LE(id, 8);
    data.writeUInt32LE(this.content, 12);
    this.#append(managers.transaction, id % 5 === 0 ? 0xb0 : 0, data);
    this.content = id;
  }

  /** With `isTorn`, only the record's first page reaches the disk. */
  change(sizeBytes, fill, isTorn = false) {
    this.#append(managers.heap, 0, Buffer.alloc(sizeBytes, fill), isTorn);
  }

  abort(timeMs) {
    const data = Buffer.alloc(8);
    data.writeBigInt64LE(BigInt(timeMs - epochMs) * 1000n);
    this.#append(managers.transaction, 0x20, data);
  }

  switchSegment() {
    this.#append(managers.xlog, switchInfo, Buffer.alloc(0));
    if (this.end % segmentBytes !== 0) this.#segment().fill(0, this.end % segmentBytes);
    this.end = aligned(this.end, segmentBytes);
  }

  /** Removes the segments that nothing needs. One gets a later name, and keeps its old pages. */
  checkpoint(timeMs) {
    this.checkpointAt = this.#append(managers.xlog, 0x10, Buffer.alloc(88, String(timeMs)));
    if (this.limit !== '-1' && this.keptBytes > this.limit * 2 ** 20) this.slot = 0;
    this.savedSlot = this.slot;
    const oldest = this.fileOf(Math.min(this.checkpointAt, this.slot || Infinity));
    const next = this.fileOf(this.end + segmentBytes);
    for (const [name, bytes] of this.segments) {
      if (name >= oldest) continue;
      this.segments.delete(name);
      if (!this.segments.has(next)) this.segments.set(next, bytes);
    }
  }

  /** Replays the archive's records up to the one at `target`, and begins a timeline. */
  recover(archive, target) {
    assert(target >= this.end, 'the recovery target lies before the end of the base');
    let bytes;
    for (let from = 0; from !== target;) {
      ({ from, bytes } = this.#readRecord(archive));
      assert(from <= target, 'no record begins at the recovery target');
      if (bytes?.[17] === managers.xlog && bytes[16] === switchInfo)
        this.end = aligned(this.end, segmentBytes);
      if (bytes?.[17] !== managers.transaction || bytes[16] === 0x20) continue;
      const data = bytes.subarray(bytes[24] === 255 ? 26 : 29);
      assert.equal(data.readUInt32LE(12), this.content, 'the log joins two histories');
      this.content = data.readUInt32LE(8);
    }
    const last = Buffer.from(archive.get(this.fileOf(this.end - 1)));
    this.timeline += 1;
    last.fill(0, this.end % segmentBytes || segmentBytes);
    this.segments = new Map([[this.fileOf(this.end - 1), last]]);
  }

  /** Answers a command of the product, as psql, df and dd do. */
  answer(command, nowMs): Uint8Array {
    const text = command.replaceAll(`'\\''`, "'");
    const [, file, skip, count] =
      /dd if=\S*(\w{24})'? bs=8192 skip=(\d+) count=(\d+)/.exec(text) ?? [];
    if (file) {
      const bytes = this.segments.get(file) ?? Buffer.alloc(0);
      return Buffer.from(
        bytes.subarray(skip * pageBytes, (Number(skip) + Number(count)) * pageBytes),
      );
    }
    if (text.includes('json_build_object')) return Buffer.from(this.#facts(text, nowMs));
    const limit = /set max_slot_wal_keep_size = (?:'(\d+)'|default)/.exec(text);
    if (limit) this.limit = limit[1] ?? '-1';
    else if (text.includes('pg_drop_replication_slot')) this.slot = this.savedSlot = null;
    else if (text.includes('pg_create_physical')) this.slot = this.savedSlot = this.checkpointAt;
    else assert.match(text, /^\[ ! -L/);
    return Buffer.alloc(0);
  }

  #facts(text, nowMs) {
    const shipped = lsnOf(/slot_advance\(slot_name, '(\S+)'/.exec(text)[1]);
    if (this.slot && this.slot < shipped) this.slot = Math.min(shipped, this.end);
    const answer = {
      nowMs,
      flushed: this.end,
      file: this.fileOf(this.end - 1),
      systemId: '7',
      settings: {
        data_directory: '/data',
        fsync: 'on',
        full_page_writes: 'on',
        wal_block_size: String(pageBytes),
        wal_segment_size: String(segmentBytes),
        max_slot_wal_keep_size: this.limit,
      },
      hasNoLimit: this.limit === '-1',
      hasOtherSlots: this.hasOtherSlots,
      ownLimit: this.limit === '-1' ? null : this.limit,
      slot: this.slot,
    };
    const freeKiB = Math.floor(Math.max(0, diskBytes - this.keptBytes) / 1024);
    return `${JSON.stringify(answer)}\n/dev/sda 1 1 ${freeKiB} 50% /data\n`;
  }

  #segment() {
    return this.segments.getOrInsertComputed(this.fileOf(this.end), () =>
      Buffer.alloc(segmentBytes),
    );
  }

  /** Returns the record's position. */
  #append(manager, info, data, isTorn = false) {
    const head = Buffer.alloc(data.length > 255 ? 29 : 26);
    const record = Buffer.concat([head, data]);
    record.writeUInt32LE(record.length);
    record.set([info, manager], 16);
    record[24] = data.length > 255 ? 254 : 255;
    record.writeUIntLE(data.length, 25, head.length - 25);
    if (this.end % pageBytes === 0) this.#openPage(0);
    const from = this.end;
    for (let done = 0; done < record.length && !(isTorn && done > 0);) {
      if (this.end % pageBytes === 0) this.#openPage(record.length - done);
      const part = record.subarray(done, done + pageBytes - (this.end % pageBytes));
      this.#segment().set(part, this.end % segmentBytes);
      done += part.length;
      this.end += part.length;
    }
    this.end = aligned(this.end, 8);
    return from;
  }

  #openPage(remainingBytes) {
    const at = this.end % segmentBytes;
    const page = this.#segment()
      .subarray(at, at + pageBytes)
      .fill(0);
    page.writeUInt16LE(0xd110);
    page.writeUInt16LE((remainingBytes > 0 ? 1 : 0) | (at === 0 ? 2 : 0), 2);
    page.writeUInt32LE(this.timeline, 4);
    page.writeBigUInt64LE(BigInt(this.end), 8);
    page.writeUInt32LE(remainingBytes, 16);
    this.end += headerAt(this.end);
  }

  /** Has no `bytes` for a record that a crash has torn. */
  #readRecord(archive) {
    const rest = () => archive.get(this.fileOf(this.end)).subarray(this.end % segmentBytes);
    const enterPage = () => {
      assert.equal(Number(rest().readBigUInt64LE(8)), this.end, 'the log has a wrong page');
      this.end += headerAt(this.end);
    };
    if (this.end % pageBytes === 0) enterPage();
    const from = this.end;
    const length = rest().readUInt32LE();
    assert(length >= 26 && length < diskBytes, 'the log has no record where the last one ends');
    const bytes = Buffer.alloc(length);
    for (let done = 0; done < length;) {
      if (this.end % pageBytes === 0) {
        if ((rest().readUInt16LE(2) & 1) === 0) return { from };
        enterPage();
      }
      const count = rest().copy(bytes, done, 0, pageBytes - (this.end % pageBytes));
      done += count;
      this.end += count;
    }
    this.end = aligned(this.end, 8);
    return { from, bytes };
  }
}
