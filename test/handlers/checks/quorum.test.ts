import { describe, expect, test } from 'vitest';
import { quorumCheck } from '../../../handlers/checks/quorum.ts';
import { stopChange } from '../../../src/core/changes/common-changes.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { commandNamed, planContext } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { inContext, off } from '../../support/commands/scenario.ts';
import { expectFindings, guard, NOTHING, type Row, refused } from './findings.ts';
import { other, removeDisk, start } from './sample-changes.ts';

const split = [off('ovh4'), inContext(() => ({ nodesInSplit: async () => ['ovh1', 'ovh2', 'ovh3', 'ovh4'] }))];
const stop = (how: 'shutdown' | 'force' | 'reboot') => stopChange({ vmid: 103, how });

// biome-ignore format: this is a table
test.each<Row>([
  ['goes on with three votes of four', start(), [guard('quorate')], off('ovh4')],
  ['refuses with two', removeDisk(), refused('no-quorum', '2 of 3 needed votes, says ovh1', '"needs":"any"'), off('ovh3', 'ovh4')],
  ['lets a change pass that opts out', other({ skips: { quorum: 'why' } }), NOTHING, off('ovh3', 'ovh4')],
  ['refuses one that opts out of something else', other({ skips: { lock: 'why' } }), refused('no-quorum'), off('ovh3', 'ovh4')],
  ['refuses a start in a split', start(), refused('no-quorum', 'does not reach ovh4', 'Both sides have quorum'), ...split],
  ['refuses a reboot in a split', stop('reboot'), refused('no-quorum'), ...split],
  ['allows a shutdown in a split', stop('shutdown'), [guard('quorate')], ...split],
  ['allows a force stop in a split', stop('force'), [guard('quorate')], ...split],
  ['lets a change pass a split if it needs no quorum', other({ skips: { quorum: 'why' } }), NOTHING, ...split],
  ['goes on once the sides have joined, before the alert ends', start(), [guard('quorate')], ...split.slice(1)],
  ['refuses a stop without quorum', stop('force'), refused('no-quorum'), off('ovh3', 'ovh4')],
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
