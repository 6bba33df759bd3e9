/** Rows that are looked through at most, for somebody who may see few of them. */
const MOST = 5000;

/** The first `limit` rows that somebody may see. Those of others must not use up the limit, so it reads on where they do. */
export async function firstVisible<T>(
  limit: number,
  read: (limit: number) => Promise<readonly T[]>,
  shown: (row: T) => Promise<T | undefined>,
): Promise<readonly T[]> {
  for (let asked = limit; ; asked *= 5) {
    const rows = await read(asked);
    const visible = (await Promise.all(rows.map(shown))).filter((row) => row !== undefined);
    if (visible.length >= limit || rows.length < asked || asked >= MOST) return visible.slice(0, limit);
  }
}
