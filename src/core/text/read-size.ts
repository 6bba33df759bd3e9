/** Reads sizes as people write them: `8192M`, `0.5T`, `4 GB`, `20 Go`. A bare number has the unit of its option. */

const MIB_PER_UNIT: readonly (readonly [RegExp, number])[] = [
  [/^m(?:i?b|o|eg|egs)?$/, 1],
  [/^g(?:i?b|o|ig|igs)?$/, 1024],
  [/^t(?:i?b|o)?$/, 1024 ** 2],
];

export type ParsedSize = { readonly value: number } | { readonly problem: string };

/** The value is a whole number of `unit`. A problem says only what is wrong, as the end of a sentence. */
export function readSize(text: string, unit: 'GiB' | 'MiB'): ParsedSize {
  const [, count, name = ''] = /^(\d{1,9}(?:[.,]\d{1,6})?)\s*([a-z]*)$/i.exec(text.trim()) ?? [];
  if (count === undefined) return { problem: `is not a size in ${unit}` };
  if (name === '' && /^\d+,\d{3}$/.test(count)) return { problem: `has a comma: write ${count.replace(',', '')}` };
  if (count.includes(',')) return { problem: `has a comma: write ${count.replace(',', '.')}${name}` };
  const written = name === '' ? unit : name;
  const factor = MIB_PER_UNIT.find(([pattern]) => pattern.test(written.toLowerCase()))?.[1];
  if (factor === undefined)
    return { problem: `is not a size: ${JSON.stringify(name.slice(0, 20))} is no unit, use M, G or T` };
  const mib = Number(count) * factor;
  const value = unit === 'GiB' ? mib / 1024 : mib;
  if (!Number.isInteger(value)) return { problem: `is not a whole number of ${unit}` };
  return { value };
}
