import { expect, test } from 'vitest';
import { lose, reboot, recover, run, three } from '../../node-timelines.ts';
import { T0, told } from '../../timeline.ts';

test('fencing that a bot saw begin before it went down is stuck only if HA still says so', () => {
  const stuckAfterPause = (hasEnded: boolean) => {
    const line = lose(three(), 110).until(140);
    if (hasEnded) {
      recover(line, 'ovh2', 'ovh3');
      run(line, 'ovh3');
    }
    line.at = T0 + 1200;
    return told(line.until(1210).observations).filter(({ kind }) => kind === 'fencing-stalled');
  };
  expect(stuckAfterPause(true)).toEqual([]);
  expect(stuckAfterPause(false)).toHaveLength(1);
});

test('a planned reboot is a notice, and not a failure', () => {
  const opened = told(reboot().observations).filter(({ phase }) => phase === 'opens');
  expect(opened).toMatchObject([{ kind: 'node-reboot', severity: 'notice' }]);
});
