import facts from './limits.json' with { type: 'json' };

/** The number of a fact such as `limit('header.text', 'max_len')`; throws for a fact that is not in the file. */
export function limit(where: string, rule: string): number {
  const { value } = fact(where, rule);
  if (typeof value !== 'number') throw new Error(`limits.json: ${where} ${rule} is no number`);
  return value;
}

/** The two ends of a range fact such as `range('text_object.text', 'len_range')`. */
export function range(where: string, rule: string): { min: number; max: number } {
  const { value } = fact(where, rule);
  if (!Array.isArray(value) || value.length !== 2) throw new Error(`limits.json: ${where} ${rule} is no range`);
  return { min: Number(value[0]), max: Number(value[1]) };
}

function fact(where: string, rule: string) {
  const found = facts.find((one) => one.where === where && one.rule === rule);
  if (!found) throw new Error(`limits.json has no fact ${where} ${rule}`);
  return found;
}

/** Both platforms count code points, not UTF-16 units (limits.json both.147). */
export const codePoints = (text: string): number => [...text].length;
