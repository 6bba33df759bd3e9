import { z } from 'zod';

/**
 * These schemas say what the page may send. Everything is bounded: a browser tab is trusted no more than any other
 * client.
 */
const id = z.string().min(1).max(200);
const typed = z.string().max(16_000);
const options = z
  .record(z.string().min(1).max(100), typed)
  .refine((all) => Object.keys(all).length <= 100, 'more than 100 options');

/** The page makes the `id`, so that a post which is repeated after a lost answer is handled only once. */
const delivery = { id, person: id, channel: id };

export const SayBody = z.strictObject({
  ...delivery,
  input: z.union([z.strictObject({ text: typed }), z.strictObject({ command: id, options })]),
});
export type SayBody = z.infer<typeof SayBody>;

export const PressBody = z.strictObject({ ...delivery, message: id.optional(), ref: id, answers: options.optional() });
export type PressBody = z.infer<typeof PressBody>;

export const FlipBody = z.strictObject({ id, switch: id, on: z.boolean() });
export const FormBody = z.strictObject({ person: id, channel: id, text: typed });
export const PromptBody = z.strictObject({ person: id, channel: id, ref: id });
export const CheckBody = z.strictObject({
  person: id,
  channel: id,
  filled: z.union([z.strictObject({ command: id, options }), z.strictObject({ ref: id, answers: options })]),
});
export const HomeBody = z.strictObject({ person: id });
export const CompleteBody = z.strictObject({
  person: id,
  channel: id,
  command: id,
  option: z.string().min(1).max(100),
  typed,
  options,
});
