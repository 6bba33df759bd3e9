import { expect, test } from 'vitest';
import {
  describeRootRestore,
  keepFromBootingLine,
  nthFreeVmid,
} from '../../../../../handlers/guest/recover/on-spare/root-line.ts';

const restore = {
  guest: { type: 'lxc', vmid: 101 },
  node: 'virt2',
  volid: 'pbs:b',
  storage: 'tank',
  freeVmid: 120,
} as const;

test.each([
  ['nothing', undefined, /: pct restore 101 \S+ --storage tank && pct start 101$/],
  ['settings', undefined, /: pct restore 101 .* && pct set 101 --onboot 0$/],
  ['number', 'virt2', /: pct restore 120 .* && pct set 120 --onboot 0$/],
  ['nothing', 'virt2', /virt2\/lxc\/101.*mv -n.* && pct restore 101/],
] as const)('root’s line that leaves %s to a person, with a twin on %s', (left, twinOn, line) => {
  expect(describeRootRestore({ ...restore, twinOn }, left)).toMatch(line);
});

test('the lines of several guests get different free numbers', () => {
  expect([0, 1, 2].map((rank) => nthFreeVmid(102, new Set([103]), rank))).toEqual([102, 104, 105]);
});

test('root’s line for a VM without a chosen storage leaves that to the backup', () => {
  const vm = { ...restore, guest: { type: 'qemu', vmid: 101 }, storage: undefined, twinOn: undefined } as const;
  expect(describeRootRestore(vm, 'nothing')).toMatch(/: qmrestore \S+ 101 && qm start 101$/);
});

test('on the lost host, no config is set aside before all its guests are stopped', () => {
  const line = keepFromBootingLine([
    { type: 'lxc', vmid: 101, node: 'virt1' },
    { type: 'qemu', vmid: 200, node: 'virt1' },
  ]);
  expect(line).toMatch(
    /^\(for v in 101; do pct stop .*stopped \|\| \{ echo .NOT done.*; exit; \}; done; for v in 200; do qm stop .*NOT done.*; exit; \}; done; .*mv -n/,
  );
});
