import { expect, test } from 'vitest';
import { recordStep } from '../../../src/core/operations/record.ts';
import { FACTOR_RESET_RECORDS } from '../../../src/core/store/kept-records.ts';
import { excludedApprovers, peopleNotToMention } from '../../../src/requests/approvers.ts';
import { sample, vote } from './samples.ts';

const votes = [vote('oscar'), vote('nina', 'confirm')];
const about = (id: string, kind: 'person' | 'node' = 'person') => ({ target: { kind, id, name: id } });

const reset = recordStep({ shelf: FACTOR_RESET_RECORDS, key: 'ben', value: {} }, null, { name: 'reset', says: '' });

test.each([
  ['ct.start', {}, ['alice', 'oscar']],
  ['factor.reset', { steps: [reset] }, ['alice', 'oscar', 'ben']],
])('whose approval of %s would not count', (action, plan, people) => {
  expect(excludedApprovers(sample({ action, votes }, { ...about('ben'), ...plan }))).toEqual(people);
});

test.each([
  [
    ['nina', 'vic'],
    ['alice', 'oscar', 'nina'],
  ],
  [
    ['nina', 'ben'],
    ['alice', 'oscar'],
  ],
])('if policies refuse %j, nobody mentions %j', (refused, unmentioned) => {
  const possibleClickers = ['alice', 'nina', 'ben', 'vic'].map((id) => ({
    id,
    roles: [id === 'vic' ? 'viewer' : 'operator'],
  }));
  const mayDecide = (_verb: string, _request: unknown, { id }: { id: string }) => ({
    answer: refused.includes(id) ? 'denied' : 'needs',
  });
  const parts = { people: { possibleClickers }, planning: { mayDecide } };
  expect(peopleNotToMention(sample({ votes }), 'operator', parts as never)).toEqual(unmentioned);
});
