import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { groupCard } from '../../../../../src/incidents/cards/group-card.ts';
import { followUpEndpoints } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { outcomesIn } from '../../../../../src/monitoring/outcomes.ts';
import { gistOf, PlainDetectorDriver } from '../../detector-driver.ts';

/** Wednesday 13 January 2027, 09:00 UTC. */
const NOW = Date.UTC(2027, 0, 13, 9) / 1000;
const LIST = '/nodes/ovh2/replication';
const LATE = 'replication-overdue warning opens';
const recorded = (name: string) =>
  JSON.parse(
    readFileSync(new URL(`../../../../fixtures/recordings/pve/failover/${name}.json`, import.meta.url), 'utf8'),
  );

const copiedAt = (at: number) => ({ last_sync: at, last_try: at, next_sync: at - (at % 300) + 300 });
const row = (vmid: number, more: object = {}) => ({
  ...{ id: `${vmid}-0`, guest: vmid, source: 'ovh2', target: 'ovh3', schedule: '*/5', fail_count: 0, duration: 4 },
  ...copiedAt(NOW - 300),
  ...more,
});
const running = (vmid: number, more: object = {}) =>
  row(vmid, { pid: 7, last_try: NOW, next_sync: NOW + 300, ...more });

/** A node whose running job has sent `sent(seconds)` after so many seconds, and logs that twice a minute. */
class Node extends PlainDetectorDriver {
  readonly logRequests: string[] = [];
  sent: ((seconds: number) => string) | undefined = () => '219M';

  looks(rows: object[], at: number) {
    this.sees(
      '/cluster/resources',
      [100, 103].map((vmid) => ({ type: 'lxc', vmid, node: 'ovh2', status: 'running' })),
      at,
    );
    this.sees('/cluster/replication', rows, at);
    const news = this.sees(LIST, rows, at);
    for (const endpoint of followUpEndpoints(this.memory.parts, at).filter((path) => path.includes('/log?start='))) {
      this.logRequests.push(endpoint);
      news.push(...this.#answerLog(endpoint, at));
    }
    return news;
  }

  #answerLog(endpoint: string, at: number) {
    if (!this.sent) return this.sees(endpoint, null, at, { status: 596 });
    const lines = [];
    for (let index = Number(/start=(\d+)/.exec(endpoint)?.[1]); NOW + 30 * index <= at; index += 1) {
      // The node's zone is an hour ahead.
      const time = new Date(1000 * (NOW + HOUR + 30 * index)).toISOString().slice(0, 19).replace('T', ' ');
      lines.push({ n: index + 1, t: `${time} 100-0: ${time.slice(11)}   ${this.sent(30 * index)}   rpool/x@snap` });
    }
    return this.sees(endpoint, lines, at);
  }

  /** Returns after how many minutes each job gets its alert. */
  minutesUntilAlerts(rows: object[], seconds: number, step = MINUTE) {
    for (let at = NOW; at <= NOW + seconds; at += step) this.looks(rows, at);
    const opened = this.news.filter(({ phase }) => phase === 'opens');
    return Object.fromEntries(opened.map(({ jobId, at = 0 }) => [jobId, (at - NOW) / MINUTE]));
  }

  states(at: number) {
    return outcomesIn(this.memory, at, this.limits)
      .filter(({ question }) => question === 'replica')
      .map(({ state }) => state);
  }
}
const moving = (seconds: number) => `${seconds}M`;

describe('on a real node whose job 100-0 hangs', () => {
  const { answers, 'logOf100-0': log } = recorded('replication-hangs');
  function upToFirstAnswer() {
    const watch = new PlainDetectorDriver();
    watch.sees('/nodes/pve3/replication', answers[0].data, answers[0].at);
    watch.sees('/nodes/pve3/replication/100-0/log?start=0&limit=0', log, answers[0].at);
    return watch;
  }

  test('both jobs are late after eight minutes, and the one that waits names the one that hangs', () => {
    expect(upToFirstAnswer().news.map(({ text }) => text.split('\n').slice(0, 3))).toEqual([
      [
        'Replication LATE: 100 to pve2',
        'The copy on pve2 is from Wed 30 Dec 21:25 UTC. If pve3 fails, all changes since then are lost.',
        'Its run began Wed 30 Dec 21:30 UTC, and has not ended.',
      ],
      [
        'Replication LATE: 103 to pve1',
        'The copy on pve1 is from Wed 30 Dec 21:29 UTC. If pve3 fails, all changes since then are lost.',
        'It waits for job 100-0 of 100, which has been running since Wed 30 Dec 21:30 UTC.',
      ],
    ]);
  });

  test('asking for a run ends no alert', () => {
    const watch = upToFirstAnswer();
    expect(answers.slice(1).flatMap(({ data, at }: never) => watch.sees('/nodes/pve3/replication', data, at))).toEqual(
      [],
    );
  });

  test('the shared card keeps the target and the time of each copy', () => {
    expect(groupCard({ state: 'open' }, upToFirstAnswer().news).table?.rows).toEqual([
      ['100 to pve2', 'its run has not ended', 'Wed 30 Dec 21:25 UTC'],
      ['103 to pve1', 'waits for job 100-0', 'Wed 30 Dec 21:29 UTC'],
    ]);
  });
});

test('on a real node, jobs that failed while their target was away may try again after it has rejoined', () => {
  const { data, at } = recorded('replication-after-rejoin');
  const watch = new Node();
  watch.sees('/cluster/replication', data, at);
  expect(watch.sees('/nodes/pve2/replication', data, at).map(({ phase }) => phase)).toEqual(['note', 'note']);
  expect(watch.states(at)).toEqual(['excused', 'excused']);
  expect(watch.sees('/nodes/pve2/replication', data, at + 15 * MINUTE).map(({ phase }) => phase)).toEqual([
    'opens',
    'opens',
  ]);
});

describe('a long run', () => {
  test.each([
    ['prints the same figure each time', () => '219M', { '100-0': 6, '103-0': 6 }],
    [
      'stops sending after 20 minutes',
      (seconds: number) => moving(Math.min(seconds, 1200)),
      { '100-0': 26, '103-0': 26 },
    ],
    ['goes on sending', moving, { '100-0': 61, '103-0': 61 }],
    ['has a log that cannot be read', undefined, { '100-0': 10, '103-0': 10 }],
  ])('that %s is reported with the job behind it', (_, sent, minutes) => {
    const node = Object.assign(new Node(), { sent });
    expect(node.minutesUntilAlerts([running(100), row(103)], 70 * MINUTE)).toEqual(minutes);
    expect(node.news).toHaveLength(2);
    expect(node.states(NOW + 70 * MINUTE)).toEqual(['bad', 'bad']);
  });

  test('that makes a first copy raises no alert for two days, nor does the new job behind it, nor its end', () => {
    const node = Object.assign(new Node(), { sent: moving });
    const waiting = row(103, { last_sync: 0, last_try: 0, next_sync: 300 });
    expect(node.minutesUntilAlerts([running(100, { last_sync: 0 }), waiting], 2 * DAY, HOUR)).toEqual({});
    expect(node.states(NOW + 2 * DAY)).toEqual(['excused', 'excused']);
    expect(node.logRequests.at(-1)).toContain(`?start=${(2 * DAY - HOUR) / 30}&`);
    const ended = row(100, { ...copiedAt(NOW), duration: 2 * DAY + 30 });
    expect(node.looks([ended, waiting], NOW + 2 * DAY + MINUTE)).toEqual([]);
  });

  test('that hangs in a first copy is reported after two hours, and the older copy behind it at once', () => {
    const minutes = new Node().minutesUntilAlerts([running(100, { last_sync: 0 }), row(103)], 2 * HOUR, 2 * MINUTE);
    expect(minutes).toEqual({ '100-0': 120, '103-0': 6 });
  });

  test('that has ended after days leaves the alert open until the copy is recent', () => {
    const node = new Node();
    node.minutesUntilAlerts([running(100)], 10 * MINUTE);
    const end = NOW + 3 * DAY;
    expect(node.looks([row(100, { ...copiedAt(NOW), duration: 3 * DAY })], end)).toEqual([]);
    expect(node.states(end)).toEqual(['bad']);
    expect(gistOf(node.looks([row(100, copiedAt(end))], end + MINUTE))).toEqual(['replication-recovered info ends']);
    expect(node.states(end + MINUTE)).toEqual(['good']);
  });

  test('that hung before monitoring began is reported at the first look, as an existing problem', () => {
    expect(new Node().looks([running(100)], NOW + 30 * MINUTE)).toMatchObject([{ facts: { isFromBefore: true } }]);
  });

  test('is not asked for its log while it is short', () => {
    const node = new Node();
    node.minutesUntilAlerts([running(100)], 4 * MINUTE);
    expect([node.logRequests, node.states(NOW + 4 * MINUTE)]).toEqual([[], ['good']]);
  });
});

describe('a job that does not start', () => {
  test('is reported however rarely its node is asked', () => {
    expect(new Node().minutesUntilAlerts([row(100)], HOUR, 20 * MINUTE)).toEqual({ '100-0': 40 });
  });

  test.each([
    ['was asked to run', { last_try: 0, next_sync: 300 }],
    ['has begun', { pid: 7, last_try: NOW + 11 * MINUTE }],
    ['has lost its state', { last_sync: 0, last_try: 0, next_sync: 300 }],
    ['has a longer schedule now', { schedule: '22:30', next_sync: NOW + 13.5 * HOUR }],
  ])('keeps its alert when it %s', (_, change) => {
    const node = new Node();
    node.minutesUntilAlerts([row(100)], 10 * MINUTE);
    node.looks([row(100, change)], NOW + 11 * MINUTE);
    expect([gistOf(node.news), node.states(NOW + 11 * MINUTE)]).toEqual([[LATE], ['bad']]);
  });

  test('has the alert of an earlier release worded anew, and not ended', () => {
    const node = new Node();
    node.minutesUntilAlerts([row(100)], 10 * MINUTE);
    const { jobs } = node.memory.parts['replication'] as { jobs: Record<string, object> };
    jobs['100-0'] = { row: row(100), since: NOW, looks: 9, missed: 0, open: { kind: 'replication-overdue', at: NOW } };
    expect(gistOf(node.looks([row(100)], NOW + 11 * MINUTE))).toEqual(['replication-overdue warning goes-on']);
  });
});

test('the disabled job of a guest under HA takes the tick away', () => {
  const node = new Node();
  node.looks([row(100, { disable: 1 })], NOW);
  node.sees(
    '/cluster/resources',
    [{ type: 'lxc', vmid: 100, node: 'ovh2', status: 'running', hastate: 'started' }],
    NOW,
  );
  expect(node.states(NOW)).toEqual(['unknown']);
});

test('a replica is unknown until its node has reported it, and when that is long ago; a disabled job promises nothing', () => {
  const node = new Node();
  expect(node.states(NOW)).toEqual(['unknown']);
  node.looks([row(100, { disable: 1 })], NOW);
  expect(node.states(NOW)).toEqual([]);
  node.sees('/cluster/replication', [row(100, { disable: 1 }), row(103)], NOW);
  expect(node.states(NOW)).toEqual(['unknown']);
  node.looks([row(100, { disable: 1 }), row(103)], NOW);
  expect(node.states(NOW)).toEqual(['good']);
  node.sees('/cluster/resources', [{ type: 'lxc', vmid: 103, node: 'ovh2', status: 'running' }], NOW + 11 * MINUTE);
  expect(node.states(NOW + 11 * MINUTE)).toEqual(['unknown']);
});
