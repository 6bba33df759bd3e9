import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { clockFindings } from '../../../src/health/clocks.ts';

const said = (...ms: number[]) =>
  clockFindings(ms.map((one, n) => ({ node: `pve${n + 1}`, ms: one }))).map(({ about, says, remedy }) =>
    [about, says, cardTextAsString(remedy ?? '')].filter(Boolean).join(': '),
  );

test('the clock that disagrees with the others is the wrong one, and of two nobody knows', () => {
  expect(said(800, -900, 0)).toEqual(['clocks: the clocks of 3 nodes and this machine agree']);
  expect(said(60_000, 61_000)).toEqual([
    expect.stringMatching(/^clock of this machine: 1 min behind both nodes: .* timedatectl set-ntp true$/),
  ]);
  expect(said(0, 60_000, 0)).toEqual([
    'clock of pve2: 1 min ahead of this machine: type on pve2 as root: systemctl restart chrony',
  ]);
  expect(said(60_000)).toEqual([expect.stringContaining('type date -u on both to see which is wrong')]);
});

test('HA is stopped before a clock jumps forward by as much as its watchdog waits', () => {
  expect(said(0, -50_000, 0)).toEqual([
    expect.stringMatching(
      /with HA stopped, .*: systemctl stop pve-ha-lrm pve-ha-crm; .*; systemctl start pve-ha-crm pve-ha-lrm$/,
    ),
  ]);
  expect(said(0, -20_000, 0)[0]).not.toContain('pve-ha-lrm');
});
