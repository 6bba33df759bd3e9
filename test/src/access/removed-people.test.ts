import { expect, test } from 'vitest';
import { People } from '../../../src/access/people.ts';
import { configSchema } from '../../../src/config/schema.ts';

test('a removal covers the linked accounts, and one that the config does not list, as from a group', () => {
  const oscar = { slack: 'U000OSCAR', discord: '234567890123456789', roles: ['operator'] };
  const { removed } = new People(configSchema.parse({ clusters: {}, people: { oscar } }), []);
  removed.load(['oscar', 'slack:U000GROUP'].map((key) => ({ key, value: { accounts: [] } })) as never);
  const accounts = ['slack:U000OSCAR', `discord:${oscar.discord}`, 'slack:U000GROUP', 'slack:U000OTHER'];
  expect(accounts.filter((id) => !removed.has(id))).toEqual(['slack:U000OTHER']);
});
