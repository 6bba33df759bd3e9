import type { FoundRows } from '../core/store/store.ts';

/** The search ends once it has read this many rows, even for somebody who may see few of them. */
const MAX_ROWS = 5000;

/** Resolves the first `limit` rows that somebody may see. Hidden rows must not use up the limit, so it reads more as needed. */
export async function firstVisibleRows<Filter extends { readonly limit?: number; readonly skip?: number }, T>(
  filter: Filter,
  read: (filter: Filter) => Promise<FoundRows<T>>,
  ifVisible: (row: T) => Promise<T | undefined> | T | undefined,
): Promise<FoundRows<T>> {
  const keepVisible = async (rows: readonly T[]) =>
    (await Promise.all(rows.map(ifVisible))).filter((row) => row !== undefined);
  const { limit, skip = 0 } = filter;
  if (limit === undefined) return keepVisible(await read(filter));
  for (let most = skip + limit; ; most *= 5) {
    const rows = await read({ ...filter, skip: 0, limit: Math.min(most, MAX_ROWS) });
    const visible = (await keepVisible(rows)).slice(skip, skip + limit);
    if (visible.length === limit) return visible;
    if (rows.isCut || rows.length >= MAX_ROWS) return Object.assign(visible, { isCut: true as const });
    if (rows.length < most) return visible;
  }
}
