import { expect, test } from 'vitest';
import { forecastLinkCut, nodesThatMayFail } from '../../../../handlers/cluster/quorum/votes.ts';
import type { Membership } from '../../../../src/core/cluster/membership.ts';
import { device, FOUR, membershipOf, sitesOf } from './memberships.ts';

test.for<[string, number, number[], Partial<Membership>?]>([
  ['five equal nodes', 2, [1, 1, 1, 1, 1]],
  ['a heavy node, which may fail first,', 1, [1, 1, 3, 1, 1]],
  ['a heavy node that is down already', 1, [1, 1, -2, 1, 1, 1]],
  ['a QDevice that has the majority by itself', 1, [1, 1], device(true, 3)],
  ['no node up', 0, [-1, -1]],
])('a cluster with %s can lose %i', ([, spare, votes, more]) => {
  expect(nodesThatMayFail(membershipOf(votes, more))).toBe(spare);
});

// biome-ignore format: this is a table
test.for<[name: string, fatal: boolean, says: RegExp, layout: string, votes: number[], more?: Partial<Membership>]>([
  ['equal halves', true, /link A–B fails, both sides lose/, '12 34', FOUR],
  ['equal thirds', true, /links between A, B, C fail, all sides lose quorum/, '1 2 3', [1, 1, 1]],
  ['a bare majority and the rest', false, /B keeps quorum. A loses it/, '1 234', FOUR],
  ['a majority and two others', false, /A keeps quorum. B and C lose it/, '1 2 3', [3, 1, 1]],
  ['a site and one that is down', false, /fails, nothing changes: only B is up/, '1 23', [-1, 1, 1]],
  ['sites without votes', false, /no site/, '1 2', [0, 0], device(true)],
  ['two nodes that each need one vote', true, /run twice/, '1 2', [1, 1], { needed: 1 }],
  ['halves with a QDevice', true, /only the side that the QDevice can reach keeps quorum: A or B\./, '12 34', FOUR, device(true)],
  ['sides of which the QDevice can save one', true, /QDevice .*: A\./, '12 34', [1, 1, 1, -1], device(true)],
  ['halves of which one lacks the vote of the QDevice', true, /QDevice .*: B\./, '12 34', FOUR, device(true, 1, 'ovh2')],
  ['halves whose QDevice is away', true, /both sides lose quorum/, '12 34', FOUR, device(false)],
  ['a site and the other nodes', false, /without a site keeps/, '1 9', FOUR],
])('a failed link between %s is fatal: %s', ([, fatal, says, layout, votes, more]) => {
  expect(forecastLinkCut(membershipOf(votes, more), sitesOf(layout))).toMatchObject({
    fatal,
    says: expect.stringMatching(says),
  });
});
