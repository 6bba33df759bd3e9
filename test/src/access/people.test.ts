import { expect, test } from 'vitest';
import { People } from '../../../src/access/people.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { type Site, teamWith } from './team.ts';

const OPS_GROUP = { operator: { slackGroups: ['SOPS'] } };

// biome-ignore format: this is a table
test.each<[string, string, Site, string[], boolean]>([
  ['a stranger has no role', 'UNEW', { roles: OPS_GROUP }, [], false],
  ['a group gives its role', 'UNEW', { roles: OPS_GROUP, groups: ['SOPS'] }, ['operator', 'viewer'], false],
  ['a group that cannot be read gives none, and leaves a doubt', 'UVERA', { roles: OPS_GROUP, groups: 'unreadable' }, ['viewer'], true],
  ['a role that the config gives is not in doubt', 'UOSCAR', { roles: OPS_GROUP, groups: 'unreadable' }, ['operator', 'viewer'], false],
])('%s', async (_, id, site, roles, isInDoubt) => {
  const { person, doubt } = await teamWith(site).people.identify({ platform: 'slack', id, name: 'alice' });
  expect([person.roles.toSorted(), doubt !== undefined]).toEqual([roles, isInDoubt]);
});

const { people: listed } = configSchema.parse({
  clusters: {},
  people: {
    alice: { slack: 'U000ALICE', roles: ['admin'] },
    dana: { discord: '123456789012345678', roles: ['operator'] },
    oscar: { slack: 'U000OSCAR', discord: '234567890123456789', roles: ['operator'] },
  },
});

test.each([
  ['alice', 'alice', false],
  ['alice', 'dana', true],
  ['alice', 'slack:U000OTHER', true],
  ['alice', 'discord:4242', false],
  ['discord:4242', 'alice', false],
  ['oscar', 'discord:4242', true],
  ['slack:U000OTHER', 'slack:U000OTHER', false],
  ['slack:U000OTHER', 'discord:4242', false],
])('%s and %s are surely two humans: %s', (one, other, areTwo) => {
  expect(new People({ people: listed, roles: {}, everyone: 'none' }, []).areDifferentHumans(one, other)).toBe(areTwo);
});
