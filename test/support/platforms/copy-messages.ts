/**
 * Copies messages as they stand now. Every wait does that at each look, and `structuredClone` of a long story took a
 * sixth of its time. Earlier versions of a message never change, so they are shared.
 */
export function copyMessages<T extends { readonly edits: readonly unknown[] }>(messages: readonly T[]): T[] {
  return messages.map((message) => ({ ...copyJson({ ...message, edits: [] }), edits: [...message.edits] }));
}

function copyJson<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyJson) as T;
  const copy = { ...value };
  for (const key in copy) if (typeof copy[key] === 'object') copy[key] = copyJson(copy[key]);
  return copy;
}
