import { expect, test } from 'vitest';
import { expandRoles } from '../../policies/roles.ts';

test('a custom role has the roles that it includes, and the config only adds to the built-in ones', () => {
  const roles = expandRoles({ operator: { includes: ['a'] }, a: { includes: ['b'] }, b: { includes: ['a'] }, c: {} });
  expect(Object.fromEntries(roles)).toEqual({
    ...{
      viewer: ['viewer'],
      requester: ['requester', 'viewer'],
      operator: ['operator', 'viewer', 'a', 'b'],
      admin: ['admin', 'operator', 'viewer', 'a', 'b'],
    },
    ...{ a: ['a', 'b'], b: ['b', 'a'], c: ['c'] },
  });
  expect(() => expandRoles({ a: { includes: ['viewer', 'z'] } })).toThrow('a includes z');
});
