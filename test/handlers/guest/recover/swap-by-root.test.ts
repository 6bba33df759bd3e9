import { expect, test } from 'vitest';
import { linesToSwapBack } from '../../../../handlers/guest/recover/swap-by-root.ts';

const [PRESENT, KEPT] = ['/etc/pve/nodes/pve1/lxc/101.conf', '/etc/pve/nodes/pve2/lxc/101.conf.kept-1'];
const KEEP = `mv ${PRESENT} ${PRESENT}.kept-$(date +%s)`;

test.each([
  ['shut a running guest down, and keep its config', 'running', true, ['pct shutdown 101', KEEP]],
  ['do not fail at the shutdown of a stopped guest', 'stopped', true, [KEEP]],
  ['do neither where no config has the number', 'unknown', false, []],
] as const)('root’s lines for the way back %s', (_, status, exists, between) => {
  const guest = { vmid: 101, type: 'lxc', node: 'pve1', status } as const;
  expect(
    linesToSwapBack({ guest, exists, to: 'pve2', file: '101.conf.kept-1', jobs: ['101-0'] }).split(' && '),
  ).toEqual([
    `ls ${KEPT}`,
    'pvesh set /cluster/replication/101-0 --disable 1',
    ...between,
    `mv ${KEPT} /etc/pve/nodes/pve2/lxc/101.conf`,
    'pvesh create /nodes/pve2/lxc/101/status/start',
  ]);
});
