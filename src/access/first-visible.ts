/** The search ends once it has read this many rows, even for somebody who may see few of them. */
const MAX_ROWS = 5000;

/** Resolves the first `limit` rows that somebody may see. Hidden rows must not use up the limit, so it reads more as needed. */
export async function firstVisibleRows<T>(
  limit: number,
  read: (limit: number) => Promise<readonly T[]>,
  ifVisible: (row: T) => Promise<T | undefined>,
): Promise<readonly T[]> {
  for (let rowsToRead = limit; ; rowsToRead *= 5) {
    const rows = await read(rowsToRead);
    const visible = (await Promise.all(rows.map(ifVisible))).filter((row) => row !== undefined);
    const hasReadAll = rows.length < rowsToRead;
    if (visible.length >= limit || hasReadAll || rowsToRead >= MAX_ROWS) return visible.slice(0, limit);
  }
}
