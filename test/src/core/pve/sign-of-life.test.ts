import { expect, test } from 'vitest';
import { type Failure, fail } from '../../../../src/core/failure.ts';
import { findSignOfCluster } from '../../../../src/core/pve/sign-of-life.ts';

const failing = (more: Partial<Failure>) => async () =>
  fail('unavailable', { what: 'It was not read', why: 'any', next: 'wait', ...more } as never);
const silent = failing({ sent: 'no' });
const answers = async () => [] as never;

// biome-ignore format: this is a table
test.each<[string, () => Promise<never>, Record<string, () => Promise<never>>, string | undefined]>([
  ['is silent in every way', silent, { virt1: silent }, undefined],
  ['lists its nodes', answers, {}, 'at its API'],
  ['refuses the token', failing({ status: 400 }), {}, 'at its API'],
  ['shows another certificate', failing({ reason: 'certificate' }), {}, 'at its API'],
  ['has only a proxy that answers', failing({ status: 500 }), {}, undefined],
  ['has a second node that lets the bot log in', silent, { virt1: silent, virt2: answers }, 'over SSH'],
])('whether a lost cluster may still run its guests if it %s', async (_, nodes, logins, sign) => {
  const ssh = { has: (node: string) => node in logins, quorumFacts: (node: string) => (logins[node] ?? answers)() };
  expect(await findSignOfCluster(['virt1', 'virt2'], { nodes }, ssh)).toBe(sign);
});

test('a bug is not taken for an answer, or for silence', async () => {
  const nodes = () => Promise.reject(new TypeError('a bug'));
  await expect(findSignOfCluster([], { nodes }, { has: () => false, quorumFacts: answers })).rejects.toThrow('a bug');
});
