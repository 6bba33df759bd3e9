import { expect, test } from 'vitest';
import { PLAN_DANGER_CODES } from '../../../../src/core/plans/danger-codes.ts';
import { readRecording, releasesWith } from '../recordings.ts';
import type { CommandRow } from './row.ts';

/** By its code, why no recording holds a grave danger: what prevents staging it, or that it is not released yet. */
const NOT_RECORDED: Partial<Record<keyof typeof PLAN_DANGER_CODES, string>> = {
  'backup-failed-test': 'It is not released yet.',
  'damaged-pool': 'It needs an open alert of monitoring.',
  'doubtful-safety-backup': 'It needs a backup test that has failed, and a later one that has passed.',
  'named-backup-gone': 'It needs a plan that is made again after its approval.',
  'sender-returns': 'It is not released yet.',
};

test('every grave danger is in a recording, so that the comparison notices when a plan loses it', () => {
  const rows = releasesWith('commands').flatMap((release) => readRecording<CommandRow>(release, 'commands'));
  const withoutName = (code: string) => code.split(':')[0];
  const facts = new Set(rows.flatMap(({ seen = {} }) => Object.values(seen).flat()).map(withoutName));
  const missing = Object.entries(PLAN_DANGER_CODES)
    .filter(([code, [rank]]) => rank === 'grave' && !facts.has(`riskCodes=${withoutName(code)}`))
    .flatMap(([code]) => (code in NOT_RECORDED ? [] : code));

  expect(missing, 'Stage these in neglected-site.ts, or give the reason in NOT_RECORDED').toEqual([]);
});
