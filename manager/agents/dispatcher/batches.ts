import { limits } from '../../../common/pure/limits.ts';

/** Maximum number of rows in one RPC message. */
const batchRows = 64;

export interface Batch<Row> {
  readonly rows: readonly Row[];
  /** True for the final batch. */
  readonly isLast: boolean;
}

/**
 * Splits `rows` into batches that fit one RPC message each: at most 64 rows and
 * `limits.rpcBatchBytes`, unless a single row is larger.
 *
 * Consumes `rows` lazily. Empty input yields one empty batch, so that the receiver still gets a
 * message.
 */
export function* batches<Row>(
  rows: Iterable<Row>,
  bytesOf: (row: Row) => number,
): Iterable<Batch<Row>> {
  let batch: Row[] = [];
  let bytes = 0;
  for (const row of rows) {
    const rowBytes = bytesOf(row);
    if (
      batch.length === batchRows ||
      (batch.length > 0 && bytes + rowBytes > limits.rpcBatchBytes)
    ) {
      yield { rows: batch, isLast: false };
      batch = [];
      bytes = 0;
    }
    batch.push(row);
    bytes += rowBytes;
  }
  yield { rows: batch, isLast: true };
}
