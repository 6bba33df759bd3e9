import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import { QDEVICE_ENDPOINT } from '../../../../src/monitoring/conditions/qdevice.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { NOW } from '../sample-resources.ts';

const UP = { State: 'Connected', 'QNetd host': '10.0.0.9:5403' };
const CUT = { ...UP, State: 'Connect failed' };
const STOPPED = {};
const OPENS = 'qdevice-lost warning opens';
const ENDS = 'qdevice-back info ends';

class Pair {
  readonly watch = new DetectorDriver();
  at = NOW;
  version = 3;
  isSecondOnline = true;

  /** The answers are those of ovh1 and ovh2, a minute after the last poll. */
  polls(...answers: object[]): string {
    this.at += MINUTE;
    const nodes = [1, 2].map((nodeid) => ({
      type: 'node',
      name: `ovh${nodeid}`,
      nodeid,
      online: Number(nodeid === 1 || this.isSecondOnline),
    }));
    this.watch.sees('/cluster/status', [{ type: 'cluster', quorate: 1, version: this.version }, ...nodes], this.at);
    return gistOf(
      answers.flatMap((data, n) => this.watch.sees(QDEVICE_ENDPOINT, data, this.at, { via: `ovh${n + 1}` })),
    ).join();
  }

  /** Corosync lists no QDevice, as when no member runs its service. */
  corosyncExpects(expected: number): string {
    const ovh1 = { quorate: true, expected, members: [1, 2].map((nodeid) => ({ nodeid, votes: 1 })) };
    return gistOf(this.watch.sees(QUORUM_FACTS_ENDPOINT, { ovh1 }, this.at, { via: 'ssh' })).join();
  }
}

function pairWithAlert(...answers: object[]): Pair {
  const pair = new Pair();
  expect([pair.polls(UP, UP), pair.polls(...answers), pair.polls(...answers)]).toEqual(['', '', OPENS]);
  return pair;
}

test('the loss of the server is one message for both nodes, and so is its return', () => {
  const pair = pairWithAlert(CUT, CUT);
  expect(pair.watch.news.at(-1)?.text).toContain('missing on ovh1, ovh2, where its server cannot be reached');
  expect([pair.polls(CUT, CUT), pair.polls(UP, UP)]).toEqual(['', ENDS]);
});

test('a node that reconnects by the next poll is no news', () => {
  const pair = new Pair();
  expect([pair.polls(UP, CUT), pair.polls(CUT, UP), pair.polls(UP, CUT)]).toEqual(['', '', '']);
});

test('a QDevice that was never there is not missed, unless corosync expects its vote', () => {
  const pair = new Pair();
  expect([pair.polls(STOPPED), pair.corosyncExpects(2), pair.polls(STOPPED)]).toEqual(['', '', '']);
  expect([pair.corosyncExpects(3), pair.polls(STOPPED)]).toEqual(['', OPENS]);
});

test('a second node that loses the vote is posted too', () => {
  const pair = pairWithAlert(UP, STOPPED);
  expect(pair.polls(CUT, STOPPED)).toBe('qdevice-lost warning goes-on');
});

test('only the node that lacked the vote can end its alert, and not by going down', () => {
  const pair = pairWithAlert(UP, STOPPED);
  pair.version += 1;
  expect(pair.polls(UP)).toBe('');
  pair.isSecondOnline = false;
  expect([pair.polls(UP), pair.polls(UP)]).toEqual(['', '']);
  pair.isSecondOnline = true;
  expect([pair.polls(UP, STOPPED), pair.polls(UP, UP)]).toEqual(['', ENDS]);
});

test.each(['the API', 'corosync'])(
  'it counts as removed when %s shows another configuration, never by time',
  (source) => {
    const pair = pairWithAlert(STOPPED, STOPPED);
    pair.at += 30 * DAY;
    expect([pair.polls(STOPPED, STOPPED), pair.corosyncExpects(3)]).toEqual(['', '']);
    pair.version += 1;
    expect(source === 'corosync' ? pair.corosyncExpects(2) : pair.polls(STOPPED, STOPPED)).toBe(ENDS);
    const words = source === 'corosync' ? /which was removed$/ : /may have been removed\n.*pvecm status/;
    expect(pair.watch.news.at(-1)).toMatchObject({ unseen: true, text: expect.stringMatching(words) });
  },
);
