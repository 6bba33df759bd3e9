import { describe, expect, test } from 'vitest';
import { quorumCheck } from '../../../handlers/checks/quorum.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { commandNamed, planContext } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { off } from '../../support/commands/scenario.ts';
import { expectFindings, guard, NOTHING, type Row, refused } from './findings.ts';
import { other, removeDisk, start } from './sample-changes.ts';

// biome-ignore format: this is a table
test.each<Row>([
  ['goes on with three votes of four', start(), [guard('quorate')], off('ovh4')],
  ['refuses with two', removeDisk(), refused('no-quorum', '2 of 3 needed votes, says ovh1', '"needs":"any"'), off('ovh3', 'ovh4')],
  ['lets a change pass that opts out', other({ skips: { quorum: 'why' } }), NOTHING, off('ovh3', 'ovh4')],
  ['refuses one that opts out of something else', other({ skips: { lock: 'why' } }), refused('no-quorum'), off('ovh3', 'ovh4')],
])('the check quorum %s', (_name, ...row) => expectFindings(quorumCheck, ...row));

describe('without quorum, the refusal of a command', () => {
  test.each([
    ['unavailable', 'ct start', 'no-quorum'],
    ['conflict', 'ct start', 'no-quorum'],
    ['bad-input', 'ct start', 'its own'],
    ['conflict', 'alert silence', 'its own'],
  ] as const)('that is %s, of %s, becomes: %s', async (kind, name, shown) => {
    const context = planContext({ ...fourNodes(), membership: { quorate: false } });
    const explained = quorumCheck.explain!(
      { kind, what: '', why: '', next: '' },
      commandNamed(name) as ChangeCommand,
      context,
    );
    expect(
      await explained.then(
        () => 'its own',
        ({ failure }) => failure.kind,
      ),
    ).toBe(shown);
  });
});
