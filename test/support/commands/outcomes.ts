import { expect } from 'vitest';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { Failed, type FailureKind, fail, plainFailure } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { NOW } from './fake-cluster-reader.ts';

/** Plans and refusals in a form of which a row in a table can name just the parts that it is about. */

export const has = (words: string) => expect.stringContaining(words);
export const lacks = (words: string) => expect.not.stringContaining(words);
export const among = (...items: unknown[]) => expect.arrayContaining(items);
export const without = (field: string) => expect.not.objectContaining({ [field]: expect.anything() });
export const refused = (kind: FailureKind, why: string, next = '') => ({ kind, why: has(why), next: has(next) });

export const failing = (kind: FailureKind) => async () =>
  fail(kind, { what: 'Not read', why: 'no answer', next: 'wait' });
export const silent = failing('unavailable');

export const asStrings = (lines: readonly CardText[] = []) => lines.map(cardTextAsString);

/** Steps are listed by name and dangers by code. The result is that of a run that was approved now. */
export function describePlan(plan: Plan, command: ChangeCommand, run: Partial<RunRecord> = {}) {
  const preview = command.preview(plan);
  const result = command.result(plan, { id: 'r-2', state: 'done', steps: [], left: [], approvedAt: NOW, ...run });
  return {
    ...plan,
    steps: plan.steps.map(({ name }) => name),
    step: Object.fromEntries(plan.steps.map((step) => [step.name, step])),
    risks: plan.risks.map(({ code }) => code),
    warns: plan.risks.map(({ says }) => says),
    fact: Object.fromEntries(plan.observations.map(({ label, value }) => [label, value])),
    preview: {
      lines: asStrings(preview.lines),
      details: asStrings(preview.details),
      dangers: preview.dangers,
      offers: preview.offers,
    },
    result: {
      ...result,
      lines: asStrings(result.lines),
      ...(result.details && { details: asStrings(result.details) }),
    },
  };
}

const failureWithOffers = ({ failure, offers }: Failed): unknown => ({ ...plainFailure(failure), offers });

/** Only a refusal is an outcome. Any other error is thrown on, so that no row can take a bug for one. */
export async function orRefusal(work: () => unknown, describeRefusal = failureWithOffers): Promise<unknown> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return describeRefusal(error);
  }
}

export const dangerCodes = (plan: Plan) => plan.risks.map((risk) => risk.code);
