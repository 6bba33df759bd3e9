import { expect, test } from 'vitest';
import { findSentCopy } from '../../../../src/core/recovery/sent-copy.ts';
import type { CopiedDisk } from '../../../../src/core/systems/zfs-copies.ts';
import { sentDisk } from '../../../support/commands/fake-copies.ts';

const diskWith = (...times: number[]): CopiedDisk => ({
  ...sentDisk(101, 'vault'),
  copies: times.map((at) => ({ host: 'vault', dataset: 'tank/copy', at, until: at })),
});

test.each<[string, CopiedDisk[], object | undefined]>([
  ['is as old as its oldest disk', [diskWith(1000), diskWith(990)], { at: 990, isUneven: false }],
  ['is uneven if a run has missed a disk', [diskWith(4600), diskWith(1000)], { at: 1000, isUneven: true }],
  ['is none if one disk has no copy', [diskWith(1000), diskWith()], undefined],
  ['is none without disks', [], undefined],
])('the copy of a guest %s', (_, disks, expected) => {
  expect(findSentCopy(disks)).toEqual(expected && expect.objectContaining(expected));
});
