import { expect, test } from 'vitest';
import { dequeueAccessStep } from '../../../handlers/ssh/grants/queue.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { isAboutOthersAccess } from '../../../src/requests/others-access.ts';
import { granted } from '../../support/commands/fake-access.ts';
import { teamWith } from '../access/team.ts';
import { sample } from './samples.ts';

const revoke = dequeueAccessStep(granted(), { kind: 'grant', grant: granted() }, 'queue');

// biome-ignore format: this is a table
test.each<[string, Partial<Plan>, string[]]>([
  ['a start', {}, []],
  ['a start whose danger lists other things', { risks: [{ code: 'not-in-backup', says: '', items: ['mp0'] }] }, []],
  ['the removal of Vera', { target: { kind: 'person', id: 'vera', name: 'vera' } }, ['oscar']],
  ['the end of Oscar’s SSH access', { intent: { person: 'oscar' }, steps: [revoke] }, ['vera']],
  ['a restore that brings back the keys of Nina and of Vera’s account', { risks: [{ code: 'access-returns', says: '', items: ['nina', 'slack:UVERA'] }] }, ['oscar']],
])('Alice’s request for %s is about the access of others for these people', (_, plan, outsiders) => {
  const isOutsider = (id: string) => isAboutOthersAccess(sample({}, plan), { id } as Person, teamWith().people);
  expect(['alice', 'oscar', 'vera'].filter(isOutsider)).toEqual(outsiders);
});
