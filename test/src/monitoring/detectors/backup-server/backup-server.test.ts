import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readRecording, replay } from '../../../../../src/cli/replay.ts';
import { groupCard } from '../../../../../src/incidents/cards/group-card.ts';
import { groupNews } from '../../../../../src/incidents/grouping/grouping.ts';
import { judgeNews } from '../../../../../src/incidents/notifying/escalation.ts';
import {
  pbsDetector,
  pbsListsToAsk,
  pbsLogsToAsk,
} from '../../../../../src/monitoring/detectors/backup-server/index.ts';
import { memoryOf } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { readHostBackups } from '../../../../../src/monitoring/polling/host-backups.ts';
import { readDetectorMemory } from '../../../../../src/monitoring/stored-memory/index.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';

/** What a backup server does by itself, as its task list and the logs of its tasks tell it. */
const NOW = 1_797_000_000;
const PBS = { via: 'pbs:Vault' };
const task = (type: string, id: string, status: string, start = NOW - 600) => {
  const at = start.toString(16).toUpperCase().padStart(8, '0');
  const escaped = id.replaceAll(':', '\\x3a').replaceAll('-', '\\x2d');
  return {
    upid: `UPID:pbs1:000003A9:00000612:00000002:${at}:${type}:${escaped}:root@pam:`,
    starttime: start,
    endtime: start + 300,
    status,
  };
};

/** The card after the log was read, and before. */
function said(type: string, id: string, status: string, log: readonly string[] | undefined): [string, string] {
  const watch = new DetectorDriver();
  const [first] = watch.sees('/nodes/localhost/tasks?limit=500', [task(type, id, status)], NOW, PBS);
  const [endpoint, ...more] = pbsLogsToAsk(memoryOf(watch.memory.parts, pbsDetector), 'Vault');
  expect(more).toEqual([]);
  expect(pbsLogsToAsk(memoryOf(watch.memory.parts, pbsDetector), 'other')).toEqual([]);
  const lines = log?.map((t, n) => ({ n: n + 1, t }));
  const then = watch.sees(endpoint!, lines, NOW + 1, { ...PBS, ...(log ? {} : { status: 403 }) });
  expect(pbsLogsToAsk(memoryOf(watch.memory.parts, pbsDetector), 'Vault')).toEqual([]);
  return [(then[0] ?? first!).text, first?.text ?? ''];
}

const NEXT = 'Next: read the task log on backup server Vault.';

test.each([
  ['offsite', "sync datastore 'backups' to 'offsite/mirror'", 'to offsite/mirror'],
  ['offsite', "sync datastore 'backups' from 'offsite/mirror'", 'from offsite/mirror'],
  ['-', "sync datastore 'backups' from 'mirror'", 'from mirror'],
])('a failed sync (%s) says which way it went by its log: %s', (remote, line, way) => {
  const id = `${remote}:mirror:backups::s-0a64`;
  const [text, before] = said('syncjob', id, 'permission check failed.', ['Starting datastore sync job', line]);
  expect(text).toBe(`Sync FAILED: datastore backups ${way}\nPermission check failed.\n${NEXT}`);
  // Until then neither is claimed.
  expect(before.split('\n')[0]).toBe(`Sync FAILED: datastore backups${remote === '-' ? '' : ' with offsite'}`);
});

test('a sync of which some groups failed names them, and the reason of the first', () => {
  const [text] = said('syncjob', 'offsite:mirror:backups:ns:s-1', 'sync failed with some errors.', [
    "sync datastore 'backups' from 'offsite/mirror'",
    'sync group vm/101 failed - owner check failed (a@pbs != b@pbs)',
    'sync group ct/7 failed - connection reset',
  ]);
  expect(text.split('\n')[1]).toBe(
    '2 groups not synced: vm/101 failed - owner check failed (a@pbs != b@pbs); also ct/7',
  );
});

test('a warning of a sync is quoted also in words that were never seen before', () => {
  const log = [
    "sync datastore 'backups' to 'offsite/mirror'",
    'Cannot create namespace lab: quota',
    'TASK WARNINGS: 1',
  ];
  const [text] = said('syncjob', 'offsite:mirror:backups::s-1', 'WARNINGS: 1', log);
  expect(text.split('\n')[1]).toBe('Cannot create namespace lab: quota');
});

test('a verification that finds damage names the damaged backups', () => {
  const [text] = said('verificationjob', 'backups:v-1', 'verification failed - please check the log for details', [
    'verify datastore backups',
    'Failed to verify the following snapshots/groups:',
    '\tvm/101/2026-12-01T01:00:00Z',
    '\tct/7/2026-12-02T01:00:00Z',
    'TASK ERROR: verification failed - please check the log for details',
  ]);
  expect(text).toBe(
    [
      'Verification FAILED: datastore backups',
      '2 backups damaged: vm/101/2026-12-01T01:00:00Z, ct/7/2026-12-02T01:00:00Z',
      'Next: back up the guests of the damaged backups again. Then delete these on Vault, or verify them again.',
    ].join('\n'),
  );
});

test('a log that the token may not read leaves the card as it is, and is not asked again', () => {
  const [text, before] = said('syncjob', 'offsite:mirror:backups::s-1', 'connection timed out', undefined);
  expect(text).toBe(before);
});

test('a job that works again ends its card', () => {
  const watch = new DetectorDriver();
  const rows = [task('syncjob', 'a:b:c::s', 'timeout')];
  watch.sees('/nodes/localhost/tasks', rows, NOW, PBS);
  const next = task('syncjob', 'a:b:c::s', 'OK', NOW + 86_400);
  expect(gistOf(watch.sees('/nodes/localhost/tasks', [next, ...rows], NOW + 87_000, PBS))).toEqual([
    'backup-sync-finished info ends',
  ]);
});

test('a verification of two days that has just failed is told at the first look', () => {
  const watch = new DetectorDriver();
  const long = { ...task('verificationjob', 'backups:v-1', 'failed', NOW - 2 * 86_400), endtime: NOW - 60 };
  const old = task('garbage_collection', 'backups', 'failed', NOW - 2 * 86_400);
  expect(gistOf(watch.sees('/nodes/localhost/tasks', [long, old], NOW, PBS))).toEqual([
    'backup-verify-failed error opens',
  ]);
});

test.each([
  ['verify', ['opens Verification FAILED: datastore backups']],
  ['verifynew', ['opens Verification FAILED: datastore backups']],
  ['sync', ['opens Sync FAILED: datastore backups with offsite']],
  ['order', ['opens Garbage collection FAILED: datastore backups']],
  ['order2', []],
])('no other run ends the alert of the recording %s', (name, alerts) => {
  const text = readFileSync(
    new URL(`../../../../fixtures/recordings/backup-server-tasks/${name}.json`, import.meta.url),
    'utf8',
  );
  const news = [...replay(readRecording(text, name))].filter(({ phase }) => phase !== 'note');
  expect(news.map(({ phase, text }) => `${phase} ${text.split('\n')[0]!}`)).toEqual(alerts);
});

const DAY = 86_400;
const DAMAGE = 'verification failed - please check the log for details';

/** A server whose answers come a second after each other. Each gives what is posted of it. */
function server(watch = new DetectorDriver(), name = 'Vault') {
  let at = NOW;
  const answers = (endpoint: string, data: unknown, status = 200) => {
    at += 1;
    return watch
      .sees(endpoint, data, at, { via: `pbs:${name}`, status })
      .filter(({ phase }) => phase !== 'note')
      .map(({ phase, unseen, text }) => `${unseen ? 'unseen' : phase} ${text.replace(/\nNext: .*/, '')}`);
  };
  return {
    watch,
    answers,
    ran: (...tasks: ReturnType<typeof task>[]) => answers('/nodes/localhost/tasks', tasks),
    logs: (...lines: string[]) =>
      answers(
        pbsLogsToAsk(memoryOf(watch.memory.parts, pbsDetector), name).at(-1)!,
        lines.map((t) => ({ t: `2026-12-11T14:30:00+01:00: ${t}` })),
      ),
    asks: () => pbsListsToAsk(memoryOf(watch.memory.parts, pbsDetector), name, at),
  };
}

describe('a damaged backup', () => {
  const TIME = '2026-12-01T01:00:00Z';
  const LIST = '/admin/datastore/backups/snapshots';
  const row = (id: string, state?: string) => ({
    'backup-type': 'vm',
    'backup-id': id,
    'backup-time': Date.parse(TIME) / 1000,
    ...(state ? { verification: { state } } : {}),
  });
  function damaged(...names: string[]) {
    const pbs = server();
    pbs.ran(task('verificationjob', 'backups:v-1', DAMAGE));
    pbs.logs('Failed to verify the following snapshots/groups:', ...names.map((one) => `\t${one}/${TIME}`));
    return pbs;
  }

  test('is resolved when that very one has passed, which is asked after each verification', () => {
    const pbs = damaged('vm/101');
    const list = `${LIST}?backup-type=vm&backup-id=101`;
    expect(pbs.asks()).toEqual([list]);
    expect(pbs.answers(list, [row('101', 'failed')])).toEqual([]);
    expect(pbs.asks()).toEqual([]);
    expect(pbs.ran(task('verificationjob', 'backups:v-1', 'OK', NOW + DAY))).toEqual([]);
    expect(pbs.asks()).toEqual([list]);
    expect(pbs.answers(LIST, [row('101'), row('102', 'ok')])).toEqual([]);
    expect(pbs.answers(list, [row('101', 'ok')])).toEqual([
      `ends Verification OK: datastore backups\nPassed a new verification: vm/101/${TIME}`,
    ]);
    expect(pbs.asks()).toEqual([]);
  });

  test('is no longer seen when it was deleted, but not by the list of another group or namespace', () => {
    const pbs = damaged('ns/lab/vm/101');
    expect(pbs.answers(LIST, [row('101', 'ok')])).toEqual([]);
    expect(pbs.answers(`${LIST}?ns=lab&backup-type=vm&backup-id=102`, [])).toEqual([]);
    expect(pbs.answers(`${LIST}?ns=lab`, undefined, 400)).toEqual([]);
    expect(pbs.answers(`${LIST}?ns=lab`, [{ unknown: 'form' }])).toEqual([]);
    expect(pbs.answers(`${LIST}?ns=lab`, [])).toEqual([
      `unseen 1 damaged backup of datastore backups\nNo longer listed: ns/lab/vm/101/${TIME}`,
    ]);
  });

  test('stays on the card while another one passes, and a new one is a new part', () => {
    const pbs = damaged('vm/101', 'vm/102');
    expect(pbs.answers(LIST, [row('101', 'ok'), row('102', 'failed')])).toEqual([
      `goes-on Verification FAILED: datastore backups\n1 backup damaged: vm/102/${TIME}`,
    ]);
    pbs.ran(task('verificationjob', 'backups:v-1', DAMAGE, NOW + DAY));
    pbs.logs('Failed to verify the following snapshots/groups:', `\tvm/103/${TIME}`);
    expect(pbs.watch.news.at(-1)).toMatchObject({ parts: [`vm/103/${TIME}`] });
  });

  test('that no log names is searched for in every namespace', () => {
    const pbs = damaged();
    expect(pbs.asks()).toEqual(['/admin/datastore/backups/namespace']);
    pbs.answers('/admin/datastore/backups/namespace', [{ ns: '' }, { ns: 'a/b' }]);
    expect(pbs.asks()).toEqual([LIST, `${LIST}?ns=a%2Fb`]);
    expect(pbs.answers(LIST, [row('101', 'ok')])).toEqual([]);
    expect(pbs.answers(`${LIST}?ns=a%2Fb`, [row('101', 'failed')])[0]).toContain(`damaged: ns/a/ns/b/vm/101/${TIME}`);
  });

  test('is not proven good by a verification by hand that skipped it', () => {
    const pbs = damaged('vm/101');
    const id = `backups:/vm/101/${(Date.parse(TIME) / 1000).toString(16)}`;
    pbs.ran(task('verify_snapshot', id, 'OK', NOW));
    expect(pbs.logs(`SKIPPED: verify backups:vm/101/${TIME} (recently verified)`, 'TASK OK')).toEqual([]);
    pbs.ran(task('verify_snapshot', id, 'OK', NOW + 900));
    expect(pbs.logs(`verify backups:vm/101/${TIME}`, 'TASK OK')[0]).toMatch(/^ends Verification OK/);
  });

  test('stays open while its datastore is in maintenance, and is no longer seen when that is removed', () => {
    const pbs = damaged('vm/101');
    expect(pbs.answers('/status/datastore-usage', [{ store: 'backups', error: 'offline maintenance mode' }])).toEqual(
      [],
    );
    expect(pbs.answers('/status/datastore-usage', [{ store: 'other' }])).toEqual([
      'unseen failed verification of datastore backups\nBackup server Vault no longer lists this datastore.',
    ]);
  });
});

describe('with the list of tasks alone', () => {
  const listed = (type: string, id: string, status: string, start: number) => {
    const one = task(type, id, status, start);
    return { ...one, upid: one.upid.replaceAll('/', '-'), worker_id: id };
  };
  /** Of a run each day: what the last one says, and whether that notifies. */
  function daily(type: string, ...runs: (readonly [id: string, status: string])[]) {
    const pbs = server();
    const said = runs.map(([id, status], day) => pbs.ran(listed(type, id, status, NOW + day * DAY)));
    const news = pbs.watch.news.filter(({ incident }) => incident.startsWith('pbs/'));
    const [before] = groupNews([], news.slice(0, -1), 0).changed;
    const [now] = groupNews(before ? [before] : [], news.slice(-1), DAY * 1000).changed;
    return { said: said.at(-1)![0], notifies: Boolean(before && now && judgeNews(before, now, DAY * 1000).change) };
  }
  const [FIRST, SECOND] = ['tank:vm/201/6B2A0000', 'tank:vm/202/6B2A0100'];

  test('a second damaged backup notifies, and is named first', () => {
    expect(daily('verify', [FIRST, DAMAGE], [SECOND, DAMAGE])).toEqual({
      said: expect.stringMatching(/2 backups damaged: vm\/202\/\S+Z, vm\/201\/\S+Z$/),
      notifies: true,
    });
  });

  test('a job that finds damage again notifies', () => {
    expect(daily('verificationjob', ['tank:v-a', DAMAGE], ['tank:v-a', DAMAGE])).toEqual({
      said: expect.stringContaining('Damage found again, in 2 runs so far'),
      notifies: true,
    });
  });

  test('only a verification that skips nothing proves that very backup good', () => {
    expect(daily('verify', [FIRST, DAMAGE], [FIRST, 'OK']).said).toMatch(/^ends Verification OK/);
    expect(daily('verify', [FIRST, DAMAGE], [SECOND, 'OK']).said).toBeUndefined();
    expect(daily('verify_snapshot', [FIRST, DAMAGE], [FIRST, 'OK']).said).toBeUndefined();
  });

  test.each([
    ['connection refused', 'No space left on device (os error 28)', true],
    ['connection refused', 'connection timed out', false],
    ['chunk 0a1f is missing', 'chunk 77be is missing', false],
  ])('a sync that fails for "%s" and then for "%s" notifies again: %s', (first, then, notifies) => {
    expect(daily('syncjob', ['far:st:tank::s-1', first], ['far:st:tank::s-1', then]).notifies).toBe(notifies);
  });

  test('jobs that fail together are counted, and each row names its job', () => {
    const pbs = server();
    pbs.ran(...[0, 1].map((n) => listed('syncjob', `far:st:tank::s-${n}`, 'connection refused', NOW + n)));
    const { title, table } = groupCard({ state: 'open' }, pbs.watch.news);
    expect(title).toBe('Sync FAILED: 2 jobs of datastore tank with far');
    expect(table?.rows.map(([name]) => name)).toEqual([
      'Sync s-0, datastore tank with far',
      'Sync s-1, datastore tank with far',
    ]);
  });

  test.each([
    ['prunejob', 'tank:team-a/lab', 'datastore tank, namespace team-a/lab'],
    ['prune', 'tank:ct/100', 'datastore tank'],
  ])('a failed %s of %s names %s', (type, id, what) => {
    expect(daily(type, [id, 'EIO']).said).toBe(`opens Prune FAILED: ${what}\nEIO`);
  });
});

test('a verification that was aborted and found nothing is over when its job runs through', () => {
  const pbs = server();
  pbs.ran(task('verificationjob', 'backups:v-1', 'verification failed - job aborted'));
  expect(pbs.ran(task('verificationjob', 'backups:v-2', 'OK', NOW))).toEqual([]);
  expect(pbs.ran(task('verificationjob', 'backups:v-1', 'OK', NOW + DAY))).toEqual([
    'ends Verification OK: datastore backups',
  ]);
});

test('two prune jobs of one namespace are told apart by their logs', () => {
  const pbs = server();
  pbs.ran(task('prunejob', 'backups', 'EIO'));
  pbs.logs("prune job 'daily'");
  expect([...pbs.ran(task('prunejob', 'backups', 'OK', NOW)), ...pbs.logs("prune job 'weekly'")]).toEqual([]);
  pbs.ran(task('prunejob', 'backups', 'OK', NOW + DAY));
  expect(pbs.logs("prune job 'daily'")).toEqual(['ends Prune OK: datastore backups']);
});

test('a datastore of the same name on another server ends nothing', () => {
  const pbs = server();
  pbs.ran(task('garbage_collection', 'backups', 'EIO'));
  const other = server(pbs.watch, 'Offsite');
  expect(other.ran(task('garbage_collection', 'backups', 'OK', NOW))).toEqual([]);
  expect(other.answers('/status/datastore-usage', [])).toEqual([]);
});

test('a failure that is listed after a later success opens nothing', () => {
  const pbs = server();
  const tasks = [task('syncjob', 'a:b:c::s', 'OK'), task('syncjob', 'a:b:c::s', 'timeout', NOW - 2 * DAY)];
  expect([...pbs.ran(...tasks), ...pbs.ran(...tasks)]).toEqual([]);
});

test('the alert of a job that was removed ends as no longer seen', () => {
  const pbs = server();
  pbs.ran(task('syncjob', 'a:b:c::s', 'timeout'));
  const list = '/admin/sync?sync-direction=all';
  expect(pbs.answers(list, [])).toEqual([]);
  pbs.answers('/access/permissions', { '/': { 'Datastore.Audit': true, 'Sys.Audit': true, 'Remote.Audit': true } });
  expect(pbs.answers(list, [{ id: 's' }])).toEqual([]);
  expect(pbs.answers(list, [{ id: 'other' }])).toEqual([
    'unseen failed sync of datastore c with a\nJob s was removed or disabled.',
  ]);
});

test('an alert of an earlier release ends by its own job', () => {
  const pbs = server();
  const heard = [{ key: 'pbs/c/sync/s', at: NOW - DAY, good: false }];
  pbs.watch.memory.parts['pbs'] = { told: {}, newest: {}, open: ['pbs/c/sync'], heard };
  pbs.watch.memory = readDetectorMemory(pbs.watch.memory, 'off');
  expect(pbs.ran(task('syncjob', 'a:b:c::other', 'OK'))).toEqual([]);
  pbs.ran(task('syncjob', 'a:b:c::s', 'OK'));
  expect(pbs.watch.news.at(-1)).toMatchObject({ incident: 'pbs/c/sync', phase: 'ends' });
});

test('a datastore in maintenance hides only its own host backups', async () => {
  const files = ['etc.pxar.didx', 'index.json.blob'];
  const answers: Record<string, unknown> = {
    '/status/datastore-usage': [{ store: 'usb' }, { store: 'main' }],
    '/admin/datastore/main/namespace': [{ ns: '' }],
    '/admin/datastore/main/groups': [{ 'backup-type': 'host', 'backup-id': 'pve1', 'last-backup': NOW, files }],
  };
  const read = async (endpoint: string) => {
    const answer = endpoint in answers ? { status: 200, data: answers[endpoint] } : { status: 400, error: 'offline' };
    return { at: NOW, ...PBS, endpoint, ...answer };
  };
  const { data } = await readHostBackups([
    { name: 'Vault', read, observe: async () => [], close: async () => undefined },
  ]);
  expect(data).toMatchObject([{ unread: 'PBS Vault, usb: offline' }, { id: 'pve1' }]);
});
