import { expect, test } from 'vitest';
import { checkVmOwners } from '../../../../handlers/schedules/key-drift/vm-owners.ts';
import { fail } from '../../../../src/core/failure.ts';
import { granted } from '../../../support/commands/fake-access.ts';

const vm = { vmid: 200, label: 'VM 200 erp', person: 'dana', login: 'dana', fingerprints: ['desk'] };
const DESK = [{ fingerprint: 'desk' }];
const ANSWERS = {
  there: { keys: DESK, refused: [] },
  weak: { keys: [], refused: DESK },
  gone: { keys: [], refused: [] },
  stale: { keys: [], refused: [], stale: 1 },
  silent: undefined,
};

// biome-ignore format: this is a table
test.each<[string, (keyof typeof ANSWERS)[], number, string[]?]>([
  ['that GitHub shows is no news', ['there', 'weak'], 0],
  ['that was deleted is posted once', ['gone', 'gone', 'silent', 'gone'], 1],
  ['that is deleted once more is posted again', ['gone', 'there', 'gone'], 2],
  ['does not count as deleted without a fresh answer', ['stale', 'silent'], 0],
  ['is left to the notice of a grant that has it too', ['gone'], 0, ['desk']],
])('the key of a VM’s owner %s', async (_, rounds, posts, fingerprints = []) => {
  let memory = { owned: [vm], others: [], told: [] };
  const notices: unknown[] = [];
  for (const round of rounds)
    await checkVmOwners([granted({ fingerprints })], {
      clock: { now: () => 0 },
      reader: { guests: async () => [{ vmid: 200, type: 'qemu', status: 'unknown' }] },
      github: { keys: async () => ANSWERS[round] ?? fail('unavailable', { what: 'No keys', why: 'no answer', next: '' }) },
      defaults: {},
      people: async () => [],
      recall: async () => memory,
      remember: async (value: typeof memory) => { memory = value; },
      postNotice: async (notice: unknown) => notices.push(notice),
    } as never);
  expect(notices).toMatchObject(Array(posts).fill({ card: { lines: [expect.stringContaining('VM 200 erp')] } }));
});
