import { expect, test } from 'vitest';
import { recoverCommand } from '../../../../../handlers/guest/recover/command.ts';
import { withRecoveryOnSpare } from '../../../../../handlers/guest/recover/on-spare/command.ts';
import {
  type CommandScenario,
  contextOf,
  expectOutcome,
  type Row,
  typed,
} from '../../../../support/commands/command-cases.ts';
import { card } from '../../../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../../../support/commands/fake-nodes.ts';
import {
  all,
  answering,
  around,
  failure,
  type Given,
  guest,
  inContext,
  planWith,
  scenarioWith,
  world,
} from '../../../../support/commands/scenario.ts';
import { recovering } from '../lost-guest.ts';
import { LOST, MAC, spare } from './lost-host.ts';

const usual = recoverCommand('lxc');
const command = withRecoveryOnSpare(usual as never);

const prod = (isSilent: boolean) =>
  inContext(() => ({
    clusters: [{ name: 'prod', reader: { nodes: async () => failure() }, nodes: fakeNodes([]) }] as never,
    monitored: { lastSeen: async () => LOST, isSilent: () => isSilent } as never,
  }));
const hostIsLost = all(spare, prod(true), typed({ vmid: '150', lost: 'prod', seen: 'dark' }));
const approvedAt = (lastSeenAt: number) =>
  around({ previous: planWith({ members: [planWith({ intent: { lastSeenAt } })] as never }) });
const without = (option: string) => (scenario: unknown) => delete (scenario as CommandScenario).options[option];

const split = (scenario: CommandScenario) => command.splitByGuest?.(scenario.options as never, contextOf(scenario));
const plan = (scenario: CommandScenario) => command.plan(scenario.options as never, contextOf(scenario));

// biome-ignore format: this is a table
test.each<Row>([
  ['goes on if the host is silent, and was seen to be off', [{ guest: { vmid: 150 }, values: { vmid: '150', lost: 'prod' } }], typed({ vmid: 'shop' })],
  ['goes on if the host has been silent since the approval', [{ guest: { vmid: 150 } }], approvedAt(LOST.at)],
  ['is refused if the host has answered since the approval', { refused: 'changed' }, approvedAt(LOST.at - 1)],
  ['is refused while the host answers', { refused: 'conflict', why: /may run there/ }, prod(false)],
  ['is refused if nobody has seen that it is off', { refused: 'bad-input', why: /Nothing proves/ }, without('seen')],
  ['is refused for a cluster that the bot does not know', { refused: 'not-found' }, typed({ lost: 'other' })],
  ['is refused with from:, which it would ignore', { refused: 'bad-input', why: /from:/ }, typed({ from: 'yesterday' })],
  ['is left to the usual recovery without lost:', [], without('lost')],
])('a request %s', (_, expected, ...given) => expectOutcome(split, expected, hostIsLost, ...given));

const runningTwin = guest(150, { status: 'running', mac: MAC, networks: [{ ...card('10.1.0.150/24'), mac: MAC }] });

// biome-ignore format: this is a table
test.each<Row>([
  ['is restored on the node that somebody names', { intent: { node: 'ovh3', proof: /dark/ } }, typed({ target: 'ovh3' })],
  ['without a backup holds up no other guest', { what: /150 shop was not recovered/, sparesOthers: true }, world({ backups: [] })],
  ['that runs here already needs nothing', { needless: true, why: 'It runs here already' }, runningTwin],
  ['is looked for in this cluster without lost:', { refused: 'not-found', why: 'no such guest' }, without('lost')],
])('a guest %s', (_, expected, ...given) => expectOutcome(plan, expected, hostIsLost, ...given));

const asked = (...given: Given[]) => ({
  ...scenarioWith(spare, prod(true), ...given),
  options: { vmid: '150', lost: 'prod', seen: 'dark' },
});
const run = { id: 'r-1', state: 'done', steps: [], left: [] } as const;

test('a fault of the bot is not passed off as a guest that is left out', async () => {
  const fault = new TypeError('a bug');
  await expect(plan(asked(answering({ backupGuest: () => Promise.reject(fault) })))).rejects.toBe(fault);
});

test('the cards of a recovery on a spare say how to keep the lost host from booting its guests', async () => {
  const onSpare = planWith(await plan(asked()));
  const preview = command.previewOfSeveral?.([onSpare], { leftOut: [], madeAt: 0, zone: 'UTC' });
  expect(JSON.stringify(preview?.dangers)).toContain('virt1 must be switched off, and stay off');
  expect(command.outcomesOfSeveral?.([{ plan: onSpare, run, state: 'done' }], [])?.code?.[0]).toContain(
    'virt1/lxc/150',
  );
});

test.each([
  ['the lost host is part of the order to keep that off', { isOfSilentCluster: true }, true],
  ['another cluster keeps its own danger', {}, false],
] as const)('on the card, a twin on %s', async (_, twin, isMerged) => {
  const onSpare = planWith({ ...(await plan(asked())), risks: [{ code: 'runs-twice', says: 'twice', ...twin }] });
  const preview = command.previewOfSeveral?.([onSpare], { leftOut: [], madeAt: 0, zone: 'UTC' });
  expect(preview?.saysForAll?.includes('runs-twice')).toBe(isMerged);
});

test('a recovery within the cluster keeps its own cards', async () => {
  const within = await recovering();
  expect(command.preview(within)).toEqual(usual.preview(within as never));
  expect(command.result(within, run)).toEqual(usual.result(within as never, run));
});
