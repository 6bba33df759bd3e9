import { expect, test } from 'vitest';
import {
  assertClusterIsOff,
  type LostClusterSighting,
  readLostCluster,
} from '../../../../../handlers/guest/recover/on-spare/proof.ts';
import { fail } from '../../../../../src/core/failure.ts';

type Lost = { readonly isSilent?: boolean; readonly status?: number; readonly hasSsh?: boolean };

async function ask(
  { hasSsh = false, isSilent = true, status }: Lost,
  sighting: Partial<LostClusterSighting>,
): Promise<string> {
  const reader = { nodes: async () => fail('unavailable', { what: '', why: '', next: '', status }) };
  const nodes = { has: () => hasSsh, quorumFacts: async () => ({}) };
  const context = {
    clusters: [{ name: 'prod', reader, nodes }],
    monitored: { isSilent: () => isSilent },
    reader: { name: 'spare' },
  };
  const lost = { name: 'prod', at: 100, nodes: [{ name: 'virt1', online: true }] };
  return assertClusterIsOff(
    lost,
    { seen: 'dark', vmids: [101], approvedLastSeenAt: 100, ...sighting },
    context as never,
  ).then(
    () => 'goes on',
    (error) => error.why,
  );
}

test.each<[string, Lost, Partial<LostClusterSighting>, RegExp]>([
  ['silent and seen to be off', {}, {}, /^goes on$/],
  ['behind a proxy that reports an error', { status: 502 }, {}, /^goes on$/],
  ['answering monitoring', { isSilent: false }, {}, /answers at its API/],
  ['refusing the token', { status: 401 }, {}, /answers at its API/],
  ['answering only over SSH', { hasSsh: true }, {}, /answers over SSH/],
  ['not seen by anybody', {}, { seen: '…' }, /Nothing proves/],
  ['back for a while after the approval', {}, { approvedLastSeenAt: 50 }, /has answered since/],
])('the recovery of a cluster that is %s', async (_, lost, sighting, answer) => {
  expect(await ask(lost, sighting)).toMatch(answer);
});

test.each([
  ['another cluster that the bot remembers', 'prod', true],
  ['the spare itself', 'spare', false],
  ['one that the asker does not see', 'hidden', false],
  ['one that was never seen', 'new', false],
])('%s (%s) can be the lost cluster: %s', async (_, name, isFound) => {
  const context = {
    clusters: ['prod', 'spare', 'new'].map((one) => ({ name: one })),
    monitored: { lastSeen: (one: string) => (one === 'new' ? undefined : { name: one }) },
    reader: { name: 'spare' },
  };
  const found = await readLostCluster(name, context as never).catch((error) => error.why);
  expect(found).toEqual(isFound ? { name } : `The bot remembers no other cluster ${name}`);
});
