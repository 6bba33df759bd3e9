import { expect, test } from 'vitest';
import { isRequester, type RoleConfig, roleTable } from '../../../../src/core/people/roles.ts';

// biome-ignore format: this is a table
test.each<[string, RoleConfig, boolean]>([
  ['no entry', {}, true],
  ['an entry with Discord roles', { requester: { includes: [], discordRoles: ['1'] } }, true],
  ['an entry with Slack groups', { requester: { slackGroups: ['S1'] } }, true],
  ['an entry that a policy names', { requester: { slackGroups: ['S1'], isNamedByPolicy: true } }, false],
  ['an entry that includes a role', { requester: { slackGroups: ['S1'], includes: ['dev'] }, dev: {} }, false],
  ['an empty entry', { requester: {} }, false],
])('whether requester is the built-in role, with %s', (_, roles, isBuiltIn) => {
  expect(isRequester(['requester'], roles)).toBe(isBuiltIn);
  expect(roleTable({ roles })['requester']?.includes.includes('viewer')).toBe(isBuiltIn);
});
