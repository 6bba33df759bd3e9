import { expect, test } from 'vitest';
import { mergeDangersOfStages } from '../../../../src/core/changes/stages.ts';

test('the quorum that each of two nodes takes with it is one warning', () => {
  const without = (node: string) => [node, [{ code: 'quorum', says: `Without ${node} there is no quorum.` }]] as const;
  expect(mergeDangersOfStages(new Map([without('pve1'), without('pve2')]))).toEqual([
    { code: 'quorum', says: 'Without pve1 or pve2 there is no quorum.', items: ['on:pve1', 'on:pve2'] },
  ]);
});
