import { expect, test } from 'vitest';
import { settingsHistory } from '../../../handlers/schedules/settings-history.ts';
import type { SettingsRecords } from '../../../handlers/task/history/record.ts';
import { recalling } from '../../support/commands/recalling.ts';
import { failure } from '../../support/commands/scenario.ts';

/** The guests from 100 on are on the nodes `even` and `odd`. Each round finds one core more. */
function openSchedule(count: number) {
  const guests = Array.from({ length: count }, (_, n) => ({
    vmid: 100 + n,
    type: 'lxc',
    node: n % 2 ? 'odd' : 'even',
  }));
  let memory: { guests: SettingsRecords } | undefined;
  let cores = 0;
  return async ({ off = '', unread = 0, isSilent = false } = {}) => {
    const asked: number[] = [];
    cores += 1;
    const reader = {
      guests: async () => (isSilent ? failure() : guests.toReversed()),
      nodes: async () => ['even', 'odd'].map((name) => ({ name, online: name !== off })),
      async settings({ vmid }: { vmid: number }) {
        asked.push(vmid);
        return vmid === unread ? failure() : new Map([['cores', { now: `${cores}` }]]);
      },
    };
    const remember = async (value: unknown) => (memory = JSON.parse(JSON.stringify(value)));
    await settingsHistory.run({
      reader,
      clock: { now: () => cores },
      recall: recalling(() => memory),
      remember,
    } as never);
    return { asked, changes: Object.values(memory?.guests ?? {}).map(({ changes }) => changes.length) };
  };
}

test.each([
  ['a change of each guest is recorded', {}, [100, 101], [1, 1]],
  ['a guest whose node is off is not asked, and keeps its record', { off: 'odd' }, [100], [1, 0]],
  ['a guest that cannot be read keeps its record', { unread: 100 }, [100, 101], [0, 1]],
  ['all records stay while the cluster does not answer', { isSilent: true }, [], [0, 0]],
])('%s', async (_, trouble, asked, changes) => {
  const round = openSchedule(2);
  await round();
  expect(await round(trouble)).toEqual({ asked, changes });
});

test('beyond 500 guests, those that were left out come first in the next round', async () => {
  const round = openSchedule(502);
  expect((await round()).asked.slice(-1)).toEqual([599]);
  expect((await round()).asked.slice(0, 3)).toEqual([600, 601, 100]);
});
