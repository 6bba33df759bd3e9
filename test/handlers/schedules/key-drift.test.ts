import { expect, test } from 'vitest';
import { keyDrift } from '../../../handlers/schedules/key-drift.ts';
import { keyOf } from '../../support/commands/fake-access.ts';
import { onGithub, type Scenario } from '../ssh/scenario.ts';
import { openAccessSchedule, ownedVm } from './owned-vm-site.ts';

/** Alice owns VM 200, which has one key of hers. Her grant has the key `alice`. */

const replaced = { grants: [{}], ...onGithub(7, 'desk') };
const revoked = onGithub(7, 'desk');
const applied = { grants: [{ fingerprints: [keyOf('desk').fingerprint] }], ...onGithub(7, 'desk') };
const restored = { grants: [{}], ...onGithub(7, 'alice') };
const CHANGED = /changed/i;
const STILL_WORKS = /STILL works/;

// biome-ignore format: this is a table
test.each<[string, string, Scenario[], RegExp, boolean]>([
  ['a deleted key names the VM that has it', 'alice', [replaced], CHANGED, true],
  ['a deleted key does not name a VM with another key', 'desk', [replaced], CHANGED, false],
  ['new keys in the grants leave the deleted one working in the VM', 'alice', [replaced, applied], STILL_WORKS, true],
  ['so does the end of all grants', 'alice', [replaced, revoked], STILL_WORKS, true],
  ['they resolve the notice if the VM has another key', 'desk', [replaced, applied], /^Resolved/, false],
  ['a key that is back on GitHub resolves it', 'alice', [replaced, restored], /^Resolved/, false],
  ['an owner without a grant is checked too', 'alice', [revoked], STILL_WORKS, true],
])('%s', async (_, keyInVm, rounds, title, namesVm) => {
  const { notices, run } = openAccessSchedule(keyDrift, [ownedVm({ fingerprints: [keyOf(keyInVm).fingerprint] })]);
  for (const round of rounds) await run(round, { isReadOnly: true });
  expect(new Set(notices.map(({ key }) => key)).size).toBe(1);
  const { card } = notices.at(-1)!;
  expect(card.title).toMatch(title);
  expect(JSON.stringify(card).includes('gives root in VM 200 erp')).toBe(namesVm);
});
