import { expect, test } from 'vitest';
import { GuestEquivalence } from '../../policies/guest-equivalence.ts';
import type { Policy } from '../../policies/read.ts';
import { guest, on, parse, policiesOf } from './parsed-policies.ts';

test.each<[string, Policy['json'], object, boolean]>([
  ['nothing', parse(), { node: 'ovh2', vmid: 104, tags: ['prod'] }, false],
  ['nothing', parse(), { cluster: 'lab' }, true],
  ['nothing', parse(), { type: 'Node' }, true],
  ['tags', parse('resource.tags.contains("prod")'), { tags: ['prod'] }, true],
  ['tags', parse('resource.tags.contains("prod")'), { name: 'other' }, false],
  ['a node', on('resource in Node::"off/ovh3"'), { node: 'ovh2' }, true],
  ['a node', on('resource in Node::"off/ovh3"'), { vmid: 104 }, false],
  ['the other guest', on('resource == Guest::"off/104"'), { vmid: 104 }, true],
  ['a third guest', on('resource == Guest::"off/105"'), { vmid: 104 }, false],
])('where a policy names %s, a guest is told from another or not: %#', (_, policy, differs, isToldApart) => {
  const equivalence = new GuestEquivalence(policiesOf(parse(), policy));
  const [one, other] = [guest(), guest(differs)].map((resource) => JSON.stringify(equivalence.relevantPart(resource)));
  expect(one !== other).toBe(isToldApart);
});

test('only guests are reduced to what policies read', () => {
  const equivalence = new GuestEquivalence([]);
  const node = { type: 'Node', cluster: 'off', node: 'ovh1' } as const;
  expect([node, guest()].map((resource) => equivalence.relevantPart(resource))).toEqual([
    node,
    { type: 'Guest', cluster: 'off' },
  ]);
});

test.each([
  ['resource.protected', false, [false]],
  ['resource.protected', 'unknown', [true, false]],
  ['true', 'unknown', [true]],
])('with the condition %s, a protection that is %s is asked as %j', (condition, protection, asked) => {
  const variants = new GuestEquivalence(policiesOf(parse(condition))).variantsToAsk(guest({ protected: protection }));
  expect(variants).toEqual(asked.map((isProtected) => guest({ protected: isProtected })));
});
