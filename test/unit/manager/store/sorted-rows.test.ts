// SortedRows against a plain Map that is sorted each time: same rows, same order, and lists that never change once handed out.
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import { SortedRows } from '../../../../manager/store/sorted-rows.ts';

interface Row {
  readonly id: string;
  readonly n: number;
}

describe('SortedRows', () => {
  test.each([1, 7, 5000])('shows what a Map holds, looked at every %i changes', (every) => {
    const random = seededRandom(every);
    const rows = new SortedRows<Row>();
    const held = new Map<string, Row>();
    let before: { readonly list: readonly Row[]; readonly copy: readonly Row[] } | undefined;
    let reading: { readonly rows: Iterable<Row>; readonly copy: readonly Row[] } | undefined;
    for (let n = 1; n <= 4 * every + 200; n += 1) {
      const id = `r${String(random.below(every + 40))}`;
      if (random.below(3) === 0) {
        rows.remove(id);
        held.delete(id);
      } else {
        rows.put({ id, n });
        held.set(id, { id, n });
      }
      const looked = `r${String(random.below(every + 40))}`;
      expect(rows.get(looked)).toEqual(held.get(looked));
      if (n % every !== 0) continue;
      const list = rows.list();
      expect(list).toEqual([...held.values()].sort((one, other) => (one.id < other.id ? -1 : 1)));
      if (before !== undefined) expect(before.list).toEqual(before.copy);
      before = { list, copy: [...list] };
      // A lazy iteration also sees the rows as they were when it began.
      if (reading !== undefined) expect([...reading.rows]).toEqual(reading.copy);
      reading = { rows: rows.rows(), copy: [...list] };
      expect(rows.size).toBe(held.size);
    }
    expect(rows.list()).toBe(rows.list());
  });

  test('ids of any characters and lengths, many of which begin alike', () => {
    const random = seededRandom(3);
    const letters = ['a', 'b', '~', '\u007f', '\u0080', 'é', 'ü', '\uffff', '\0'];
    const idOf = (): string =>
      Array.from({ length: random.below(10) }, () => letters[random.below(letters.length)]).join(
        '',
      );
    const rows = new SortedRows<Row>();
    const ids = new Set<string>();
    for (let n = 0; n < 20_000; n += 1) {
      const id = idOf();
      if (random.below(4) === 0) {
        rows.remove(id);
        ids.delete(id);
      } else {
        rows.put({ id, n });
        ids.add(id);
      }
      expect(rows.get(id)?.id).toBe(ids.has(id) ? id : undefined);
      if (n % 2000 === 0) expect(rows.list().map((row) => row.id)).toEqual([...ids].sort());
    }
    expect(rows.list()).toHaveLength(ids.size);
  });
});
