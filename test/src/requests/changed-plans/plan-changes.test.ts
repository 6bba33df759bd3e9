import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { describePlanChanges } from '../../../../src/requests/changed-plans/plan-changes.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { PLAN } from '../samples.ts';

const create = commandNamed('ct create') as ChangeCommand;
const wanted = { hostname: 'newbie', node: 'ovh1' };
const before = await planOf('ct create', wanted, fourNodes());

test('what changed is said in the words that people have read', async () => {
  const bigger = await planOf('ct create', { ...wanted, disk: '16' }, fourNodes());
  expect(describePlanChanges(create, before, bigger)).toEqual(['16 GiB disk instead of 8 GiB disk']);
});

test('ages and free space are no change', () => {
  const later = { ...before, observations: [{ label: 'Free on local-zfs', value: '1 GiB' }] };
  expect(describePlanChanges(create, before, later)).toEqual([]);
});

test('what the card does not show is named by the plan', () => {
  const [first, ...steps] = before.steps;
  expect(describePlanChanges(create, before, { ...before, intent: { ...before.intent, keepCopies: 3 } })).toEqual([
    'new: keep copies 3',
  ]);
  expect(describePlanChanges(create, before, { ...before, steps })).toEqual([`no longer: ${first!.says}`]);
});

const withSteps = (...says: string[]) => ({ steps: says.map((one) => ({ ...PLAN.steps[0]!, says: one })) });
const withCard = (card: object, more = {}) =>
  ({ intent: { card: { title: 'Plan', ...card }, ...more } }) as Partial<Plan>;
const added = (letters: string) => [...letters].map((letter) => `new: ${letter}`);

// biome-ignore format: this is a table
test.each<[string, Partial<Plan>, Partial<Plan>, string[]]>([
  ['five steps', withSteps(), withSteps(...'abcde'), added('abcde')],
  ['six steps', withSteps(), withSteps(...'abcdef'), [...added('abcd'), 'and 2 more changes']],
  ['two steps for one', withSteps('a', 'b'), withSteps('a', 'c', 'd'), [...added('cd'), 'no longer: b']],
  ['the title, before all else', withCard({}), withCard({ title: 'Other' }, { n: 1 }), ['Other instead of Plan']],
  ['clauses of a line', withCard({ lines: ['a, b. c; v1.2 d.'] }), withCard({ lines: ['a, x. y; v1.3 d;'] }), ['x instead of b', 'y instead of c', 'v1.3 d instead of v1.2 d']],
  ['a fact', withCard({}), withCard({ facts: [{ label: 'Node', value: 'ovh2' }] }), ['new: Node: ovh2']],
  ['a switch', { intent: { startsNow: true } }, { intent: { startsNow: false } }, ['not starts now instead of starts now']],
  ['a snapshot that was made again', { intent: { at: 1799744653 } }, { intent: { at: 1799744999 } }, ['the one of 2027-01-12 09:09:59 UTC instead of the one of 2027-01-12 09:04:13 UTC']],
  ['a text and a list', {}, { intent: { node: 'ovh2', tags: ['a', 'b'] } }, ['new: node ovh2', 'new: tags a, b']],
  ['a record and an empty list', {}, { intent: { copy: { at: 1 }, tags: [] } }, []],
  ['long values', {}, { intent: { a: 'x'.repeat(60), b: 'x'.repeat(61) } }, [`new: a ${'x'.repeat(60)}`]],
  ['the intent of a plan from an earlier version', { guests: undefined }, { intent: { n: 1 } }, []],
])('a change of %s', (_, old, now, lines) => {
  const command = { preview: ({ intent }: { intent: { card?: object } }) => intent.card ?? { title: 'Plan' } } as never;
  expect(describePlanChanges(command, { ...PLAN, guests: [], ...old }, { ...PLAN, guests: [], ...now })).toEqual(lines);
});
