import { expect, test } from 'vitest';
import { compareRows } from './compare.ts';
import type { CommandRow } from './row.ts';

const before: CommandRow = {
  id: 'two nodes: vm shutdown 103',
  command: 'vm shutdown',
  outcome: 'planned',
  audited: ['vmid:103'],
  calls: ['POST /a', 'POST /b'],
  seen: { 'vm.shutdown Guest off/103': ['riskCodes=quorum-margin-0'] },
  needs: { team: ['denied', 'approvals:admin:2', 'confirmation'] },
};
const needing = (...team: string[]) => ({ needs: { team } });

test.each<[Partial<CommandRow>, ...found: string[]]>([
  [{}],
  [{ command: 'vm stop' }, 'means vm stop'],
  [{ outcome: 'refused conflict' }, 'is refused'],
  [{ audited: ['guest:103'] }, 'the audit lacks vmid:103'],
  [{ calls: ['POST /a', 'POST /c'] }, 'drops POST /b', 'adds POST /c'],
  [{ calls: ['POST /a', 'POST /b', 'POST /b'] }, 'adds POST /b'],
  [{ calls: ['POST /b', 'POST /a'] }, 'calls in another order'],
  [{ seen: {} }, 'policies are not asked about vm.shutdown Guest off/103'],
  [{ seen: { 'vm.shutdown Guest off/103': [] } }, 'policies do not see riskCodes=quorum-margin-0'],
  [{ seen: { 'vm.shutdown Guest off/103': ['riskCodes=new', 'riskCodes=quorum-margin-0'] } }],
  [needing('confirmation', 'approvals:admin:2', 'confirmation'), 'team asks less of the viewer'],
  [needing('denied', 'approvals:admin:1', 'confirmation'), 'team asks less of the operator'],
  [needing('denied', 'approvals:operator:2', 'confirmation'), 'team asks less of the operator'],
  [needing('denied', 'approvals:admin:2:or-proof', 'confirmation'), 'team asks less of the operator'],
  [needing('denied', 'approvals:admin:2', 'allowed'), 'team asks less of the admin'],
  [needing('denied', 'denied', 'confirmation'), 'team denies the operator'],
  [needing('denied', 'approvals:admin:3 reason', 'typed-confirmation')],
])('a line that now has %j differs in just what a site would lose', (change, ...found) => {
  expect(compareRows(before, { ...before, ...change }).map(({ what }) => what)).toEqual(found);
});

test('a call that is made twice must keep both of its places', () => {
  const calling = (...calls: string[]) => ({ ...before, calls });
  expect(compareRows(calling('out', 'reboot', 'back', 'out'), calling('out', 'reboot', 'out', 'back'))).toEqual([
    { what: 'calls in another order' },
  ]);
});
