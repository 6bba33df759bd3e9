import { describe, expect, test } from 'vitest';
import { guestsNotRecovered } from '../../../../handlers/checks/changes/guests.ts';
import { preferencesAfter } from '../../../../handlers/checks/changes/ha-preferences.ts';
import { makesHaStart, makesHaStop } from '../../../../handlers/checks/changes/ha-state.ts';
import { resizedGuests, setsCoresOrMemory } from '../../../../handlers/checks/changes/resizes.ts';
import { findIndirectAccessFilesInVm } from '../../../../handlers/checks/files/vm-access-files.ts';
import { addressesOfCard, areOnSameNetwork, connectedCards } from '../../../../handlers/checks/network/cards.ts';
import type { PlanChange } from '../../../../src/core/changes/change.ts';
import type { CheckContext } from '../../../../src/core/changes/check.ts';
import { configure, ha, haRule, recover, start } from '../sample-changes.ts';
import { failure, preferring } from '../../../support/commands/scenario.ts';

/** The small rules that several checks share. */

const contextOf = (...changes: PlanChange[]) =>
  ({ changes, guest: (vmid: number) => (vmid < 999 ? { vmid } : undefined) }) as unknown as CheckContext;

test.each([
  [ha({ state: 'started' }), true, false],
  [ha({ how: 'add' }), true, false],
  [ha({ how: 'add', state: 'stopped' }), false, true],
  [ha({ state: 'disabled' }), false, true],
  [ha({ state: 'ignored' }), false, false],
  [ha(), false, false],
  [start(), false, false],
])('HA starts or stops a guest after %j: %s, %s', (change, starts, stops) => {
  expect([makesHaStart(change), makesHaStop(change)]).toEqual([starts, stops]);
});

describe('the rule a has 103 and 110 on ovh1, b has 117 on ovh2, and a disabled one has 120', () => {
  const rules = [
    { name: 'a', guests: ['ct:103', 'vm:110'], ...preferring({ ovh1: 1 }) },
    { name: 'b', guests: ['ct:117'], ...preferring({ ovh2: 1 }) },
    { name: 'c', guests: ['ct:120'], ...preferring({ ovh4: 1 }), disabled: true },
  ];
  const home = preferring({ ovh3: 1 });
  const BEFORE = { 103: 'ovh1', 110: 'ovh1', 117: 'ovh2' };

  // biome-ignore format: this is a table
  test.each<[string, PlanChange, Record<number, string>]>([
    ['a change of a state changes no node', ha({ state: 'stopped' }), BEFORE],
    ['a guest joins another group', ha({ group: 'b' }), { ...BEFORE, 103: 'ovh2' }],
    ['a guest joins the disabled one', ha({ group: 'c' }), { ...BEFORE, 103: '' }],
    ['a rule gets other nodes', haRule({ name: 'a', home, vmids: undefined }), { 103: 'ovh3', 110: 'ovh3', 117: 'ovh2' }],
    ['a rule gets other guests', haRule({ name: 'a', home, vmids: [110, 150] }), { 110: 'ovh3', 117: 'ovh2', 150: 'ovh3' }],
    ['a rule names no nodes any more', haRule({ name: 'b', vmids: undefined }), { ...BEFORE, 117: '' }],
  ])('%s', (_, change, nodesOf) => {
    const after = [...preferencesAfter({ rules } as never, [change as never])];
    expect(Object.fromEntries(after.map(([vmid, { nodes }]) => [vmid, nodes.map(({ name }) => name).join()]))).toEqual(nodesOf);
  });
});

test('cores, sockets and memory are sizes, and swap is not', () => {
  const isSize = (key: string) => setsCoresOrMemory(configure({ values: { [key]: '1' } }) as never);
  expect(['cores', 'sockets', 'memory', 'swap'].filter(isSize)).toEqual(['cores', 'sockets', 'memory']);
});

test('what several steps set on one guest counts together, and apart from other guests', () => {
  const changes = [
    configure({ values: { cores: '2' } }),
    configure({ vmid: 110, values: { cores: '8' } }),
    configure({ values: { memory: '512' } }),
    configure({ vmid: 999, values: { cores: '1' } }),
  ];
  expect(resizedGuests(changes as never, contextOf())).toEqual([
    { guest: { vmid: 103 }, values: { cores: '2', memory: '512' } },
    { guest: { vmid: 110 }, values: { cores: '8' } },
  ]);
});

test('only the guest that a plan recovers is left out as recovered', () => {
  const starts = [start(), start({ vmid: 110 })];
  expect(guestsNotRecovered(starts as never, contextOf(recover(), ...starts))).toEqual([{ vmid: 110 }]);
});

describe('a network card', () => {
  const card = { name: 'net0', bridge: 'vmbr0' };

  test.each([
    [{}, true],
    [{ tag: 1 }, true],
    [{ tag: 2 }, false],
    [{ bridge: 'vmbr1' }, false],
  ])('without a tag is on the network of one with %j: %s', (more, isSame) => {
    const other = { ...card, ...more };
    expect([areOnSameNetwork(card, other), areOnSameNetwork(other, card)]).toEqual([isSame, isSame]);
  });

  test('is connected if it has a bridge and a link', () => {
    expect(connectedCards({ networks: [{ name: 'net1' }, { ...card, linkDown: true }, card] })).toEqual([card]);
  });

  test('has only the addresses that are fixed', () => {
    expect(addressesOfCard({ ...card, ip: 'dhcp', ip6: 'FD00:0::5/64' })).toEqual(['fd00::5']);
  });
});

describe('the agent of a VM', () => {
  const find = (ask: () => Promise<unknown>) =>
    findIndirectAccessFilesInVm({ node: 'ovh1', vmid: 200 } as never, { show: ask, folderContents: ask } as never);

  test.each(['not-found', 'refused', 'bad-input'] as const)('may answer %s about a path', async (kind) => {
    expect(await find(async () => failure(kind))).toEqual([]);
  });

  test('is asked nothing more once it has fallen silent', async () => {
    let questions = 0;
    const silent = async () => {
      questions += 1;
      return failure('unavailable');
    };
    await expect(find(silent)).rejects.toMatchObject({ failure: { kind: 'unavailable' } });
    expect(questions).toBe(1);
  });
});
