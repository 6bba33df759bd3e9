import { expect, test } from 'vitest';
import type { Claim } from '../../../src/core/chat/claims.ts';
import { checkClaim, type History } from './claim-checks.ts';

/** While the cards are right, no story shows that the oracle can object. So it is given wrong claims here. */

const [vmid, node] = [101, 'pve1'];
const copy = { vmid, node, since: 220, lastLine: '100' };
const kept: History = {
  absences: [{ node, lost: 100, fenced: 220, boots: [900], rejoined: 900 }],
  interruptions: [{ vmid, from: node, stoppedAt: 100, resumed: { at: 230, on: 'pve2', lostSeconds: 40 } }],
  copies: [copy],
  moves: [{ vmid, at: 220, from: node, to: 'pve2' }],
  interventions: [],
};
const failback: History = {
  ...kept,
  copies: [{ ...copy, overwrittenAt: 930 }],
  moves: [...kept.moves, { vmid, at: 930, from: 'pve2', to: node }],
};
const HISTORIES = {
  kept,
  failback,
  'a named loss': { ...failback, interventions: [{ at: 920, vmid, acceptsLoss: true }] },
  'an unnamed loss': { ...failback, interventions: [{ at: 920, vmid }] },
  'a cut cable': { ...kept, interruptions: kept.interruptions.map((one) => ({ ...one, stoppedAt: 160 })) },
  'two nodes': {
    ...kept,
    absences: [...kept.absences, { node: 'pve2', lost: 500, boots: [] }],
    interruptions: [
      ...kept.interruptions,
      { vmid, from: 'pve2', stoppedAt: 500, resumed: { at: 930, on: node, lostSeconds: 270 } },
    ],
  },
  'no failover': { ...kept, copies: [], moves: [], interruptions: [{ vmid, from: node, stoppedAt: 100 }] },
};

const CASES: readonly [Claim, number, keyof typeof HISTORIES, boolean][] = [
  [{ kind: 'copy', vmid, node, state: 'kept' }, 300, 'kept', true],
  [{ kind: 'copy', vmid, node, state: 'kept' }, 300, 'a named loss', true],
  [{ kind: 'copy', vmid, node, state: 'kept' }, 940, 'a named loss', false],
  [{ kind: 'copy', vmid, node, state: 'kept' }, 300, 'an unnamed loss', false],
  [{ kind: 'copy', vmid, node, state: 'overwritten' }, 920, 'failback', false],
  [{ kind: 'copy', vmid, node, state: 'overwritten' }, 930, 'failback', true],
  [{ kind: 'copy', vmid, node, state: 'to-be-overwritten', at: 930 }, 910, 'failback', true],
  [{ kind: 'copy', vmid, node, state: 'to-be-overwritten', at: 990 }, 910, 'failback', false],
  [{ kind: 'copy', vmid, node, state: 'to-be-overwritten', at: 930 }, 910, 'kept', false],
  [{ kind: 'rejoin', node, isSafe: true }, 110, 'failback', false],
  [{ kind: 'rejoin', node, isSafe: true }, 300, 'kept', true],
  [{ kind: 'rejoin', node, isSafe: true }, 300, 'two nodes', true],
  [{ kind: 'rejoin', node, isSafe: true }, 600, 'two nodes', false],
  [{ kind: 'rejoin', node, isSafe: false }, 300, 'failback', true],
  [{ kind: 'rejoin', node, isSafe: false }, 300, 'kept', false],
  [{ kind: 'ha', vmid, will: 'start-elsewhere', nodes: ['pve2'] }, 110, 'kept', true],
  [{ kind: 'ha', vmid, will: 'start-elsewhere', nodes: ['pve3'] }, 110, 'kept', false],
  [{ kind: 'ha', vmid, will: 'start-elsewhere' }, 110, 'no failover', false],
  [{ kind: 'ha', vmid, will: 'not-start' }, 110, 'no failover', true],
  [{ kind: 'ha', vmid, will: 'not-start' }, 110, 'kept', false],
  [{ kind: 'ha', vmid, will: 'move-back' }, 300, 'failback', true],
  [{ kind: 'ha', vmid, will: 'move-back' }, 110, 'kept', false],
  [{ kind: 'loss', vmid, atMost: 40 }, 300, 'kept', true],
  [{ kind: 'loss', vmid, atMost: 38 }, 300, 'kept', false],
  [{ kind: 'loss', vmid, atMost: 100, ifOff: 38 }, 300, 'kept', false],
  [{ kind: 'loss', vmid, atMost: 100, ifOff: 38 }, 300, 'a cut cable', true],
  [{ kind: 'downtime', vmid, seconds: 130, is: 'at-most' }, 300, 'kept', true],
  [{ kind: 'downtime', vmid, seconds: 125, is: 'at-most' }, 300, 'kept', false],
  [{ kind: 'event', node, event: 'fenced', at: 240 }, 300, 'kept', false],
  [{ kind: 'event', node, event: 'fenced', at: 240, isLatest: true }, 300, 'kept', true],
  [{ kind: 'event', node, event: 'fenced', at: 215, isLatest: true }, 300, 'kept', false],
];

test.each(CASES)('the claim %j, read at %i in the story "%s", is %s', (claim, at, name, isTrue) => {
  const message = {
    key: '',
    topicSince: at,
    writtenAt: at,
    isAlert: false,
    card: { title: '', tone: 'plain' },
  } as const;
  const reading = { history: HISTORIES[name], at, madeAt: at, knownAt: at, storyEnd: 2000, hasBalancer: false };
  const verdict = checkClaim({ claim, says: '', message, from: at }, reading);
  expect(verdict).toEqual(isTrue ? 'true' : { but: expect.any(String) });
});
