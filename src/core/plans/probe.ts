import type { PlaceholderValues } from './placeholders.ts';

/**
 * The fields of each kind of probe. Each file of operations/ adds its own here, so that plans can name the type without
 * importing the operations, which import plans.
 */
// biome-ignore lint/suspicious/noEmptyInterface: other files add to it
export interface Probes {}

export type ProbeOfKind<K extends keyof Probes> = { [Kind in K]: { readonly kind: Kind } & Probes[Kind] }[K];

/**
 * The state that a call brings about. After a lost answer or a crash, the bot checks it to find out what became of the
 * call. Its kind names the operation.
 */
export type Probe = ProbeOfKind<keyof Probes>;

export interface StepTrace extends PlaceholderValues {
  /** When the journal recorded that the step was about to make its call, in epoch milliseconds. */
  readonly intentAt: number;
  readonly upid?: string;
}

export type { ProbeAnswer } from './call-result.ts';

/** `now` is our time when the probe began. */
export interface TimedTrace extends StepTrace {
  readonly now: number;
}
