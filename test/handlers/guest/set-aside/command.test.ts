import { expect, test } from 'vitest';
import { shutdownCommand } from '../../../../handlers/guest/set-aside/command.ts';
import type { SetAsideIntent } from '../../../../handlers/guest/set-aside/intent.ts';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { all, around, planWith, ssh, world } from '../../../support/commands/scenario.ts';

const runsOnSpare = all(
  world({
    twins: [{ cluster: 'spare', node: 'virt2', state: 'runs', stale: 'here', isConnected: true, isAccepted: false }],
  }),
  ssh({
    lostGuest: async () => ({ config: {}, digest: 'a'.repeat(40) }) as never,
    dryRun: async () => ({ would: [] }),
  }),
);
const aside = typed({ aside: 'yes' });
const approved = (intent: object) => around({ previous: planWith({ intent: intent as never }) });
const ONLY_SHUT_DOWN = { steps: [{ name: 'shutdown' }], result: { title: /is shut down/ } };

// biome-ignore format: this is a table
const REQUEST = { leftOut: [], madeAt: 0, zone: 'UTC' };

test.each<Row>([
  ['sets nothing aside unasked, even beside a running twin', ONLY_SHUT_DOWN],
  ['sets nothing aside with aside:no', ONLY_SHUT_DOWN, typed({ aside: 'no', backup: 'no' })],
  [
    'sets the guest aside with aside:yes, and its cards say so',
    { intent: { asideBy: 'bot' }, preview: { states: { aside: true } }, result: { title: /is set aside on ovh1/ } },
    aside,
  ],
  [
    'refuses backup:yes alone, instead of making no backup',
    { refused: 'bad-input', next: /add aside:yes/ },
    typed({ backup: 'yes' }),
  ],
  ['does not set a VM aside as a container', { refused: 'not-found' }, aside, typed({ vmid: '200' })],
  [
    'keeps the approved time of the kept disks',
    { intent: { until: 5 } },
    aside,
    approved({ asideBy: 'bot', until: 5 }),
  ],
  [
    'takes nothing from an approved plan of another kind',
    { intent: { until: expect.toSatisfy((until: number) => until > 5) } },
    aside,
    approved({ until: 5 }),
  ],
])('a shutdown %s', (_, expected, ...given) =>
  expectPlan('ct shutdown', expected, typed({ vmid: '103' }), runsOnSpare, ...given),
);

const command = shutdownCommand('lxc');
const run = { id: 'r-1', state: 'done', steps: [], left: [] } as const;
const planFor = (id: string, intent: Partial<SetAsideIntent>) =>
  planWith({
    target: { kind: 'guest', id, name: 'web' } as never,
    intent: { node: 'ovh1', type: 'lxc', ...intent },
  }) as never;

test('the plan of one guest or several offers to set older copies aside, which spares their overwrite', () => {
  const overwrites = planFor('103', { asideBy: 'bot', onward: { cluster: 'spare', way: 'overwrite' } });
  const offers = [{ options: { vmid: '103', aside: 'yes', cluster: 'spare' } }];
  expect(command.preview(overwrites)).toMatchObject({ offers });
  expect(command.previewOfSeveral?.([overwrites, planFor('110', {})], REQUEST)).toMatchObject({ offers });
  expect(command.previewOfSeveral?.([planFor('110', {})], REQUEST)).toEqual({});
});

test('the result of several guests offers a restore elsewhere only for those that were set aside', () => {
  const onward = { cluster: 'spare', way: 'restore' } as const;
  const [gone, plain] = [planFor('103', { asideBy: 'bot', onward }), planFor('110', {})];
  const resultOf = (...plans: never[]) => command.resultOfSeveral?.(plans.map((plan) => ({ plan, run })));
  expect(resultOf(gone, plain)).toMatchObject({ offers: [{ command: 'restore', options: { vmid: '103' } }] });
  expect(resultOf(plain)).toBeUndefined();
});
