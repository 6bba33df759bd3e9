import { expect, test } from 'vitest';
import type { JudgedCopy } from '../../../../src/core/ha/endangered-copy.ts';
import { copyStateLines } from '../../../../src/core/text/copy-states.ts';

const copy = (vmid: number, state: JudgedCopy['state'], threats: JudgedCopy['threats']) =>
  ({ vmid, name: `g${vmid}`, type: 'lxc', node: 'pve2', nodeIs: 'back', state, threats }) as unknown as JudgedCopy;

// biome-ignore format: this is a table
test.each<[string, JudgedCopy[], number]>([
  ['are in doubt, whatever threatens each', [copy(101, 'unknown', ['failback']), copy(102, 'unknown', ['replication'])], 1],
  ['are in doubt, and only one is threatened', [copy(101, 'unknown', ['failback']), copy(102, 'unknown', [])], 2],
  ['will be deleted by different things', [copy(101, 'to-be-overwritten', ['failback']), copy(102, 'to-be-overwritten', ['replication'])], 2],
])('the number of lines for two copies that %s', (_, copies, count) => {
  expect(copyStateLines(copies)).toHaveLength(count);
});
