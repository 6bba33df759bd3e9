import type { PolicyCircumstances } from '../src/core/people/policy.ts';

export interface Answer {
  readonly allowed: boolean;
  readonly policies: readonly string[];
  /** Errors in evaluating a policy. Any of them makes the answer a no. */
  readonly errors: readonly string[];
  /** The action that lacks a permit, if that is another than the one that was asked about. */
  readonly action?: string;
}

/** Asks the same question under other circumstances. */
export type Ask = (circumstances: PolicyCircumstances) => Answer;
