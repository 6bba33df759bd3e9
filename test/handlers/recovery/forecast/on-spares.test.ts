import { expect, test } from 'vitest';
import { findStuckOnSpare } from '../../../../handlers/recovery/forecast/on-spares.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';

const vm = (vmid: number) => ({ vmid, type: 'qemu' }) as Guest;
const place = {
  node: 'virt2',
  memory: 6,
  freeMemory: 10,
  disks: [],
  obstacle: undefined,
  drawbacks: [],
  backupHarm: 0,
};
const fits = { places: [place], refusal: undefined };

test.each([
  ['has no memory beside the first', fits, /memory/],
  ['has no readable backup', 'no key', /^no key$/],
  ['lacks a bridge', { ...fits, refusal: { why: 'no bridge' } }, /^no bridge$/],
  ['runs there already', { ...fits, refusal: { why: 'runs', isNeedless: true } }, /^$/],
] as const)('the forecast for a second VM that %s', (_, prospect, why) => {
  const stuck = findStuckOnSpare([
    { guest: vm(1), prospect: fits },
    { guest: vm(2), prospect },
  ]);
  expect(stuck.map((one) => one.why).join()).toMatch(why);
});
