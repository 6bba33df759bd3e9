import { expect, test } from 'vitest';
import { isSurelyNoOperator } from '../../../src/access/non-operators.ts';
import { type Site, teamWith } from './team.ts';

const GROUP = { operator: { slackGroups: ['S1'] } };

// biome-ignore format: one case on each line
test.each<[string, string, boolean, Site?]>([
  ['a viewer', 'vera', true],
  ['an operator', 'oscar', false],
  ['an admin', 'alice', false],
  ['the account of an operator', 'slack:UOSCAR', false],
  ['an unlisted account on the chat of the operators', 'slack:UMALLORY', true],
  ['an unlisted account on another chat, which may be an operator’s', 'discord:4242', false],
  ['a name that the config does not have', 'oscar-hub', false],
  ['somebody outside the group of operators', 'vera', true, { roles: GROUP, groups: [] }],
  ['a member of that group', 'vera', false, { roles: GROUP, groups: ['S1'] }],
  ['a member of that group and of another', 'vera', false, { roles: { ...GROUP, viewer: { slackGroups: ['S1'] } }, groups: ['S1'] }],
  ['somebody whose groups cannot be read', 'vera', false, { roles: GROUP, groups: 'unreadable' }],
  ['a member of a group of viewers', 'vera', true, { roles: { viewer: { slackGroups: ['S1'] } }, groups: ['S1'] }],
  ['somebody who may have the operators’ role on another chat', 'vera', false, { roles: { operator: { discordRoles: ['1'] } } }],
  ['somebody who may have the admins’ role there', 'vera', false, { roles: { admin: { discordRoles: ['1'] } } }],
])('%s, %s, is surely no operator: %s', async (_, id, isSure, site = {}) => {
  expect(await isSurelyNoOperator(id, teamWith(site))).toBe(isSure);
});
