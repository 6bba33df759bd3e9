import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { finalNews, readRecording, replay, replayAsJson } from '../../../src/cli/replay.ts';
import { worded } from '../../../src/core/alerts/advice.ts';
import type { NewsKind } from '../../../src/core/alerts/news.ts';
import { gist, told } from '../monitoring/timeline.ts';

/** The recorded answers of test/fixtures/recordings/events, replayed against what is true of them. */

const events = fileURLToPath(new URL('../../fixtures/recordings/events', import.meta.url));

/** A client that polls every 10 to 15 s learns of things so much later; a cluster/status every 30 s. */
const LAG = 15;

interface True {
  readonly kind?: string;
  readonly severity?: string;
  readonly guest?: { readonly vmid: number };
  readonly guests?: readonly { readonly vmid: number; readonly result?: string; readonly error?: string }[];
  readonly from?: string;
  readonly to?: string;
  readonly node?: string;
  readonly jobId?: string | null;
  readonly startedAt?: number;
  readonly endedAt?: number;
  readonly at?: number;
  readonly fencedAt?: number;
  readonly disarmedAt?: number;
  readonly runningAgain?: number;
  readonly detectedNotLaterThan?: number;
  readonly failCount?: number;
  readonly dataLoss?: {
    readonly basis: string;
    readonly lastSync?: number;
    readonly lastAlive?: number;
    readonly seconds: readonly [number, number] | null;
  };
  readonly evacuated?: readonly { readonly guest: { readonly vmid: number } }[];
  readonly movedBack?: readonly { readonly vmid: number }[];
  readonly cause?: string;
}

interface Line extends True {
  readonly kind: string;
  readonly severity: string;
  readonly cluster: string;
  readonly text: string;
}

interface Expected {
  readonly events?: readonly True[];
  readonly event?: True | null;
  readonly also?: readonly True[];
  readonly mustNotReport?: readonly string[];
}

const kept = (path: string) => JSON.parse(readFileSync(join(events, path), 'utf8')) as Expected;

/** The lines of `bascule replay FILE --json`. */
function lines(...paths: string[]): Line[] {
  const out: string[] = [];
  const code = replayAsJson(paths, { line: (text) => out.push(text), complain: (text) => out.push(text) });
  expect(code, out.join('\n')).toBe(0);
  return out.map((text) => JSON.parse(text) as Line);
}

function recordings(family: string): string[] {
  return readdirSync(join(events, family))
    .filter((name) => name.endsWith('.json') && !name.endsWith('.expected.json'))
    .map((name) => `${family}/${name.slice(0, -'.json'.length)}`);
}

/** What a task log does not say, nobody can tell: a job's id is in its notification alone. */
function withoutUnsaid(truth: True, path: string): True {
  const { jobId, ...rest } = truth;
  const said = typeof jobId !== 'string' || readFileSync(join(events, `${path}.json`), 'utf8').includes(jobId);
  return said ? truth : rest;
}

/** Exactly what is asked for, each within the lag of a client. */
function expectTrue(line: Line, truth: True): void {
  const { kind, severity, from, to, node, guest } = truth;
  expect({ ...line, guest: line.guest?.vmid }).toMatchObject({
    kind,
    ...(severity ? { severity } : {}),
    ...(from ? { from } : {}),
    ...(to ? { to } : {}),
    ...(node ? { node } : {}),
    ...(guest ? { guest: guest.vmid } : {}),
    ...(truth.jobId === undefined ? {} : { jobId: truth.jobId }),
    ...(truth.failCount === undefined ? {} : { failCount: truth.failCount }),
  });
  for (const time of ['startedAt', 'endedAt', 'fencedAt', 'disarmedAt', 'runningAgain'] as const) {
    const when = truth[time];
    if (when === undefined) continue;
    expect(Math.abs((line[time] ?? 0) - when), `${kind}: ${time} ${line[time]}`).toBeLessThanOrEqual(LAG);
  }
  if (truth.cause) expect(line.cause).toBe(truth.cause);
  const vmids = (all: readonly { readonly vmid: number }[] | undefined) => all?.map((one) => one.vmid).sort();
  if (truth.guests)
    expect(line.guests?.map(({ vmid, result, error }) => ({ vmid, result, error }))).toEqual(
      truth.guests.map(({ vmid, result, error }) => ({ vmid, result, error })),
    );
  if (truth.evacuated)
    expect(vmids(line.evacuated?.map((one) => one.guest))).toEqual(vmids(truth.evacuated.map((one) => one.guest)));
  if (truth.movedBack) expect(vmids(line.movedBack)).toEqual(vmids(truth.movedBack));
  if (truth.dataLoss) expectLoss(line, truth.dataLoss);
}

function expectLoss(line: Line, truth: NonNullable<True['dataLoss']>): void {
  expect(line.dataLoss).toMatchObject({ basis: truth.basis, ...(truth.lastSync ? { lastSync: truth.lastSync } : {}) });
  if (truth.lastAlive) expect(Math.abs(line.dataLoss!.lastAlive! - truth.lastAlive)).toBeLessThanOrEqual(10);
  if (truth.seconds === null) expect(line.dataLoss?.seconds).toBeNull();
  for (const end of [0, 1] as const)
    if (truth.seconds) expect(Math.abs(line.dataLoss!.seconds![end] - truth.seconds[end])).toBeLessThanOrEqual(10);
}

const truths = ({ events: all, event, also = [] }: Expected): True[] =>
  [...(all ?? []), ...(event ? [event] : []), ...also].filter(({ kind }) => kind !== undefined);

/** The kinds that a sentence of `mustNotReport` forbids; the rest of such sentences is checked by kind and guest. */
const FORBIDDEN: readonly (readonly [RegExp, readonly NewsKind[]])[] = [
  [/planned[- ]migration/, ['planned-migration']],
  [/ha-failover/, ['ha-failover', 'ha-failover-failed']],
  [/quorum loss/, ['quorum-lost']],
  [/fencing/, ['node-fencing-started', 'node-fenced', 'fencing-stalled']],
  [/node-lost/, ['node-lost']],
  [/node-reboot/, ['node-reboot']],
  [/service-error/, ['service-error']],
];

/** Nothing anybody is woken for, and folded into the incident they belong to. */
const HARMLESS: ReadonlySet<string> = new Set(['ha-master-changed', 'replication-direction-switched']);
const folded = ({ kind }: Line) => HARMLESS.has(kind) || kind === 'replication-followup-of-failover';

describe.each(recordings('ha'))('%s', (path) => {
  const expected = kept(`${path}.expected.json`);
  const file = join(events, `${path}.json`);

  test('says all that is true', () => {
    const said = lines(file);
    for (const truth of expected.events ?? []) {
      const line = said.find(({ kind, guest }) => kind === truth.kind && guest?.vmid === truth.guest?.vmid);
      expect(line, `${truth.kind} ${truth.guest?.vmid ?? truth.node ?? ''}`).toBeDefined();
      expectTrue(line!, truth);
    }
  });

  test('says each thing once, and nothing that is not true', () => {
    const said = lines(file).filter((line) => !folded(line));
    const true_ = truths(expected).filter(({ kind }) => !HARMLESS.has(kind!));
    const key = ({ kind, guest, node }: True) => `${kind} ${guest?.vmid ?? node ?? ''}`;
    expect(said.map(key).sort()).toEqual(true_.map(key).sort());
    for (const sentence of expected.mustNotReport ?? [])
      for (const [pattern, kinds] of FORBIDDEN)
        if (pattern.test(sentence)) expect(said.filter(({ kind }) => kinds.includes(kind as NewsKind))).toEqual([]);
  });

  test('says the same when the bot restarts at any moment', () => {
    const { observations } = readRecording(readFileSync(file, 'utf8'), file);
    const restarted = told(observations, (memory) => JSON.parse(JSON.stringify(memory)));
    expect(restarted).toEqual(told(observations));
  });

  test('says the same to a client that sees every second answer, or rows in another order', () => {
    const { observations } = readRecording(readFileSync(file, 'utf8'), file);
    const whole = gist(told(observations));
    for (const kept of [0, 1]) expect(gist(told(observations.filter((_, i) => i % 2 === kept)))).toEqual(whole);
    const turned = observations.map((one) => (Array.isArray(one.data) ? { ...one, data: one.data.toReversed() } : one));
    expect(gist(told(turned))).toEqual(whole);
  });

  test('says it in time', () => {
    const { observations, ...rest } = readRecording(readFileSync(file, 'utf8'), file);
    for (const { detectedNotLaterThan, guest } of expected.events ?? []) {
      if (detectedNotLaterThan === undefined) continue;
      const soon = replay({ ...rest, observations: observations.filter(({ at }) => at <= detectedNotLaterThan) });
      expect(JSON.stringify(soon.map(({ guests }) => guests))).toContain(`"vmid":${guest!.vmid}`);
    }
  });
});

describe.each([...recordings('vzdump'), ...recordings('notifications'), ...recordings('ceph')])('%s', (path) => {
  const expected = kept(`${path}.expected.json`);

  test('says what is true, and nothing else', () => {
    const said = lines(join(events, `${path}.json`));
    const true_ = truths(expected);
    expect(said.map(({ kind }) => kind).sort()).toEqual(true_.map(({ kind }) => kind).sort());
    for (const truth of true_) expectTrue(said.find(({ kind }) => kind === truth.kind)!, withoutUnsaid(truth, path));
  });
});

describe('recordings in which nothing is wrong', () => {
  test('the life of a replication job is no silence of the cluster', () => {
    expect(lines(join(events, 'replication/rp-04-life-of-a-job.json')).map(({ kind }) => kind)).toEqual([
      'replication-job-created',
      'replication-direction-switched',
      'replication-job-removed',
    ]);
  });

  test.each(['replication/rp-01-healthy', 'api/ap-01-errors', 'api/ap-02-quorum-ok-qdevice'])(
    '%s says nothing',
    (path) => {
      expect(lines(join(events, `${path}.json`))).toEqual([]);
    },
  );
});

test('a replay takes a folder, without what is expected of it', () => {
  const all = lines(join(events, 'ha'));
  expect(all.filter(({ kind }) => kind === 'ha-failover')).toHaveLength(3);
});

test('a replay takes the folders in a folder too', () => {
  const kinds = new Set(lines(events).map(({ kind }) => kind));
  expect([...kinds]).toEqual(expect.arrayContaining(['ha-failover', 'backup-partial', 'ceph-health']));
});

describe('a recording that cannot be read', () => {
  const folder = mkdtempSync(join(tmpdir(), 'replay-'));
  const good = join(folder, 'good.json');
  const status = (online: number) => ({
    data: [
      { type: 'cluster', quorate: 1 },
      { type: 'node', name: 'a', online: 1 },
      { type: 'node', name: 'b', online },
    ],
  });
  const recorded = [0, 30, 60, 90, 120].map((t) => ({
    t,
    via: 'a',
    endpoint: '/cluster/status',
    status: 200,
    body: status(t < 30 ? 1 : 0),
  }));
  writeFileSync(good, JSON.stringify({ meta: { t0: 1_795_000_000 }, timeline: [...recorded, null, 'x', { t: 7 }] }));
  const bad: Record<string, string> = {
    'html.json': '<html>',
    'cut.json': '{"meta":',
    'other.json': '{"a":1}',
    'null.json': 'null',
  };
  for (const [name, text] of Object.entries(bad)) writeFileSync(join(folder, name), text);

  test('is named with its reason, the others are replayed, and the code is 2', () => {
    const out: string[] = [];
    const complaints: string[] = [];
    const paths = [...Object.keys(bad).map((name) => join(folder, name)), join(folder, 'none.json'), good];
    const code = replayAsJson(paths, {
      line: (text) => out.push(text),
      complain: (text) => complaints.push(text),
    });
    expect(code).toBe(2);
    expect(complaints).toHaveLength(5);
    for (const [i, name] of [...Object.keys(bad), 'none.json'].entries()) expect(complaints[i]).toContain(name);
    expect(out.map((text) => JSON.parse(text) as Line)).toMatchObject([
      { kind: 'node-lost', severity: 'critical', cluster: 'replay', node: 'b', startedAt: 1_795_000_000 },
    ]);
  });

  test('single answers are taken at their word', () => {
    const qdevice = { State: 'Connecting', 'QNetd host': '10.0.9.9:5403' };
    const request = (endpoint: string, data: unknown) => ({ endpoint, status: 200, body: { data } });
    const rows = (quorate: number) => [
      { type: 'cluster', quorate },
      { type: 'node', name: 'a', online: 1, local: 1 },
    ];
    const said = (...requests: object[]) =>
      replay(readRecording(JSON.stringify({ meta: {}, requests }), 'single.json')).map(({ kind }) => kind);
    expect(said(request('/cluster/status', rows(0)))).toEqual(['quorum-lost']);
    expect(said(request('/cluster/status', rows(1)), request('/cluster/config/qdevice', qdevice))).toEqual([
      'qdevice-lost',
    ]);
    expect(said(request('/cluster/status', rows(1)), request('/cluster/config/qdevice', {}))).toEqual([]);
  });

  test.each([
    ['null', { parsed: null }],
    ['a text', { parsed: 'no JSON' }],
    ['missing', {}],
  ])('a webhook that is no JSON is told as it came, at its time, where what was parsed is %s', (_, parsed) => {
    const body = '{"severity":"error","timestamp":1795000000,"title":"Disk","message":"It said:\n"worn out""}';
    const recorded = JSON.stringify({ meta: { product: 'pve' }, request: { method: 'POST', body }, ...parsed });
    expect(replay(readRecording(recorded, 'webhook.json'))).toMatchObject([
      { kind: 'unparseable-notification', at: 1_795_000_000, text: expect.stringContaining('worn out') },
    ]);
  });

  test('a backup that ended with the recording is told without its log', () => {
    const upid = 'UPID:b:0007F14E:0E243A00:6AFD8600:vzdump::root@pam:';
    const row = { upid, type: 'vzdump', starttime: 1_794_999_808, endtime: 1_794_999_990, status: 'job errors' };
    const timeline = [{ endpoint: '/cluster/tasks', status: 200, body: { data: [row] }, at: 1_795_000_000 }];
    const news = replay(readRecording(JSON.stringify({ meta: {}, timeline }), 'short.json'));
    expect(news).toMatchObject([{ kind: 'backup-failed', node: 'b', endedAt: 1_794_999_990 }]);
  });

  test('and no file at all is an error', () => {
    expect(() => replayAsJson([], { line: () => {}, complain: () => {} })).toThrow('no file was named');
  });

  test('a node that is lost again, and a guest that moves back, are told again', () => {
    const node = { cluster: 'x', incident: 'node/b', node: 'b', severity: 'info', ...worded('') } as const;
    const lost = { ...node, kind: 'node-lost' } as const;
    const back = { ...node, kind: 'node-back', phase: 'ends' } as const;
    const once = [{ ...lost, phase: 'opens' } as const, { ...lost, phase: 'goes-on' } as const, back];
    expect(finalNews([...once, ...once]).map(({ kind }) => kind)).toEqual([
      'node-lost',
      'node-back',
      'node-lost',
      'node-back',
    ]);
    const move = { ...node, kind: 'planned-migration', phase: 'note', guest: { vmid: 1 } } as const;
    expect(
      finalNews([
        { ...move, from: 'a', to: 'b' },
        { ...move, from: 'b', to: 'a' },
      ]),
    ).toHaveLength(2);
  });

  test('a note that became an incident is told as that; jobs that turn to several nodes are told of each', () => {
    const job = { cluster: 'x', incident: 'replication/1-0', jobId: '1-0', from: 'a', to: 'b', ...worded('') } as const;
    const fails = { ...job, kind: 'replication-failed', severity: 'error' } as const;
    expect(finalNews([{ ...fails, phase: 'note' } as const, { ...fails, phase: 'opens' } as const])).toMatchObject([
      { phase: 'opens' },
    ]);
    const turned = { ...job, kind: 'replication-direction-switched', severity: 'notice', phase: 'goes-on' } as const;
    expect(finalNews([turned, { ...turned, to: 'c' }])).toHaveLength(2);
  });

  test('news that became something else are withdrawn', () => {
    const at = 1_795_000_000;
    const node = { cluster: 'x', incident: 'node/b', node: 'b', at, ...worded('') } as const;
    const silent = { ...node, kind: 'node-lost', severity: 'warning', phase: 'opens' } as const;
    const brief = { ...node, kind: 'node-unreachable-brief', severity: 'warning', phase: 'ends' } as const;
    expect(finalNews([silent, { ...brief, facts: { instead: ['node-lost'] } }]).map(({ kind }) => kind)).toEqual([
      'node-unreachable-brief',
    ]);
  });
});
