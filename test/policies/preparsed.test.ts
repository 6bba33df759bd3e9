import { expect, test } from 'vitest';
import { PreparsedPolicies } from '../../policies/preparsed.ts';
import { failureNow } from '../support/fakes/failures.ts';
import { only, permit, smallPolicies } from '../support/fakes/small-policies.ts';

const { roles, actions } = smallPolicies({});

const { policies } = smallPolicies({
  reads: permit('', 'action in Action::"read"'),
  starts: permit('', only('ct.start')),
});
const roleNames = [...roles.keys()];

test('a policy of the site is parsed from its text at the start, and a shipped one at its first question', () => {
  const [reads, starts] = policies.map((policy) => ({ ...policy, isJsonExact: true as const }));
  const broken = { ...reads!, id: 'broken', text: 'not Cedar' };
  const prepare = (more: object) => {
    const json = { ...reads!.json, effect: 'neither' as never };
    return new PreparsedPolicies([reads!, starts!, { ...broken, json, ...more }], roleNames, actions);
  };
  expect(failureNow(() => prepare({ isJsonExact: undefined, json: reads!.json }))).toMatchObject({
    kind: 'bad-input',
    why: expect.stringContaining('broken'),
  });
  const waiting = prepare({});
  expect(() => waiting.forAction('ct.start', 'routine')).not.toThrow();
  expect(() => waiting.forAction('ct.start', 'destructive')).not.toThrow();
  expect(() => waiting.forAction('help', 'read')).toThrow();
  expect(() => prepare({ json: reads!.json }).forAction('help', 'read')).not.toThrow();
});

test('actions of one risk share their policies, and each has a schema of its own', () => {
  const preparsed = new PreparsedPolicies(policies, roleNames, actions);
  const [start, script] = ['ct.start', 'script.tidy'].map((action) => preparsed.forAction(action, 'routine'));
  expect(script?.preparsedPolicySetId).toBe(start?.preparsedPolicySetId);
  expect(script?.preparsedSchemaName).not.toBe(start?.preparsedSchemaName);
  expect(preparsed.forAction('ct.start', 'read')).toBe(start);
});
