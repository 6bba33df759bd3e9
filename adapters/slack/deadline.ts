/** Resolves with the value of `work`, or with `fallback` once `ms` have passed. The work itself goes on. */
export async function resultWithin<T>(work: Promise<T>, ms: number, fallback: T): Promise<T> {
  const deadline = Promise.withResolvers<T>();
  const timer = setTimeout(() => deadline.resolve(fallback), ms);
  try {
    return await Promise.race([work, deadline.promise]);
  } finally {
    clearTimeout(timer);
  }
}
