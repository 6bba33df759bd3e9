import { expect, test } from 'vitest';
import { People } from '../../../src/access/people.ts';
import { denyingRemoved } from '../../../src/access/removed-people.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { teamWith } from './team.ts';

test('a removal covers the linked accounts, and one that the config does not list, as from a group', () => {
  const oscar = { slack: 'U000OSCAR', discord: '234567890123456789', roles: ['operator'] };
  const { removed } = new People(configSchema.parse({ clusters: {}, people: { oscar } }), []);
  removed.load(['oscar', 'slack:U000GROUP'].map((key) => ({ key, value: { accounts: [] } })) as never);
  const accounts = ['slack:U000OSCAR', `discord:${oscar.discord}`, 'slack:U000GROUP', 'slack:U000OTHER'];
  expect(accounts.filter((id) => !removed.has(id))).toEqual(['slack:U000OTHER']);
});

test('somebody whom the config has renamed since their removal has no role, and no permit holds for them', async () => {
  const { people } = teamWith();
  people.removed.load([{ key: 'ossi', value: { accounts: ['discord:4242', 'slack:UOSCAR'] } }] as never);
  const verdict = { answer: 'allowed' };
  const permitsAll = { allows: () => true, decide: () => verdict, decideAll: () => ({ verdict }) };
  const judge = denyingRemoved(permitsAll as never, people.removed);
  const rightsOf = async (id: string) => {
    const { person } = await people.identify({ platform: 'slack', id, name: id });
    const question = { person } as never;
    const [one, all] = [judge.decide(question), judge.decideAll(question, [question]).verdict];
    return [person.roles, judge.allows(question), one.answer, all.answer];
  };

  expect(await rightsOf('UOSCAR')).toEqual([[], false, 'denied', 'denied']);
  expect(await rightsOf('UVERA')).toEqual([['viewer'], true, 'allowed', 'allowed']);
});
