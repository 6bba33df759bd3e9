import { z } from 'zod';
import { truncate, visibleLine } from '../text/untrusted.ts';

/** Arguments have only a type here. The node checks their values, since it cannot trust the bot. */
export const arg = {
  text: z.string(),
  number: z.number(),
  flag: z.boolean(),
  texts: z.array(z.string()).readonly(),
  numbers: z.array(z.number()).readonly(),
  optionalText: z.string().optional(),
  optionalNumber: z.number().optional(),
  optionalFlag: z.boolean().optional(),
};
export const vmid = arg.number;
/** With the MAC address of net0, the node refuses a later guest that has the same vmid. */
export const mac = arg.optionalText;
export const marker = arg.text;
export const run = arg.text;

/**
 * The rest are fields of answers. An answer may have more fields than we read, but no other types. A `text` is limited
 * in length and otherwise stays as it came: the renderers make it safe.
 */
export const textUpTo = (max: number) => z.string().max(max);
/** Perl writes null for what is absent. */
export function orAbsent<T extends z.ZodType>(field: T) {
  const withoutNull = field.nullable().transform((value) => value ?? undefined);
  return withoutNull.optional();
}
export const optionalText = (max: number) => orAbsent(textUpTo(max));
export const textOrEmpty = (max: number) =>
  textUpTo(max)
    .nullish()
    .transform((value) => value ?? '');
export const count = z.number().nonnegative();
export const countOrZero = count.nullish().transform((value) => value ?? 0);
export const booleanOrFalse = z
  .boolean()
  .nullish()
  .transform((value) => value ?? false);
export const list = <T extends z.ZodType>(item: T) => z.array(item).max(100_000);

export const path = textUpTo(20_000);
export const shortName = textUpTo(400);
export const tcpPort = z.number().int().min(1).max(65_535);
export const wholeNumber = count.int();
export const changed = z.boolean();

export const MAX_LINE_LENGTH = 1000;
export const line = z.string().transform((value) => truncate(visibleLine(value), MAX_LINE_LENGTH));
export const shortLine = z.string().transform((value) => truncate(visibleLine(value), 500));
