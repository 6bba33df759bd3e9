import { expect, test } from 'vitest';
import { judgeOnSpare, type SpareFacts } from '../../../../../handlers/guest/recover/on-spare/judge.ts';

const source = { storage: 'pbs', at: 1 };
const FITS: SpareFacts = {
  holder: 'nobody',
  comeback: { way: 'approval', source, reattached: [] },
  takenAddress: undefined,
  obstacles: [undefined],
};

// biome-ignore format: this is a table
test.each<[string, Partial<SpareFacts>, object | undefined]>([
  ['fits comes back', {}, undefined],
  ['has a stopped twin comes back', { holder: { status: 'stopped' } }, undefined],
  ['runs there needs nothing', { holder: { status: 'running' } }, { isNeedless: true }],
  ['finds its number taken gets a line with another', { holder: 'stranger' }, { root: 'number' }],
  ['finds its address taken gets a line', { takenAddress: '10.1.0.5' }, { root: 'settings' }],
  ['lacks a bridge on one node comes back on another', { obstacles: ['no bridge', undefined] }, undefined],
  ['lacks a bridge on every node gets a line', { obstacles: ['no bridge', 'no bridge'] }, { why: 'no bridge', root: 'settings' }],
  ['only root can restore gets a line that starts it', { comeback: { way: 'root', source, why: 'privileged', reattached: [] } }, { root: 'nothing' }],
  ['has a number outside the range gets another', { comeback: { way: 'none', cause: 'number', why: '' } }, { root: 'number' }],
  ['has a twin of unknown state is not restored over it', { holder: { status: 'unknown' } }, { isNeedless: true }],
  ['cannot be judged is left out', { comeback: { way: 'unknown', why: 'unread' } }, { why: 'unread' }],
])('a guest that %s', (_, facts, refusal) => {
  expect(judgeOnSpare({ ...FITS, ...facts })).toEqual(refusal && expect.objectContaining(refusal));
});
