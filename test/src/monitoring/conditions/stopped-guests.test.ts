import { describe, expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { DAY, MINUTE } from '../../../../src/core/basics/time-units.ts';
import { followUpEndpoints } from '../../../../src/monitoring/detectors/detector-list.ts';
import { outcomesIn } from '../../../../src/monitoring/outcomes.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';

const NOW = 1_795_000_000;

interface Task {
  readonly upid: string;
  readonly id: string;
  readonly log: string[];
  status?: string;
  endtime?: number;
}

/** One node with guest 101. It answers each follow-up question from its state, and is polled once a minute. */
class Site {
  readonly watch = new PlainDetectorDriver();
  readonly guest: Record<string, unknown> = { type: 'lxc', vmid: 101, name: 'db', node: 'pve', status: 'running' };
  readonly tasks: Task[] = [];
  readonly asked: string[] = [];
  config: object = { onboot: 1 };
  bootedAt = NOW - 30 * DAY;
  backupBytes = 0;
  at = NOW;

  /** A task with a status has ended. */
  task(type: string, status?: string, { id = '101', ago = 0, who = 'alice@pve' } = {}): Task {
    const start = this.at - ago;
    const pstart = (this.tasks.length + 1).toString(16).padStart(8, '0');
    const upid = `UPID:pve:00001A2B:${pstart}:${start.toString(16)}:${type}:${id}:${who}:`;
    const task = { upid, id, log: [], ...(status && { status, endtime: start + 5 }) };
    this.tasks.unshift(task);
    return task;
  }

  ends(task: Task, status = 'OK'): void {
    Object.assign(task, { status, endtime: this.at });
  }

  is(status: string, lock?: string): void {
    Object.assign(this.guest, { status, lock });
  }

  /** Returns the minutes, counted from 1, in which an alert that a guest is down opened. */
  passes(minutes: number, each?: (minute: number) => unknown, step = 1): number[] {
    const opened: number[] = [];
    for (let minute = step; minute <= minutes; minute += step) {
      this.at += step * MINUTE;
      each?.(minute);
      const before = this.news.length;
      this.#poll();
      if (this.news.slice(before).some(({ phase }) => phase === 'opens')) opened.push(minute);
    }
    return opened;
  }

  get news() {
    return this.watch.news.filter(({ incident }) => incident === 'guest/101');
  }

  get outcome() {
    return outcomesIn(this.watch.memory, this.at).find(({ guest, question }) => guest && question === 'guest-runs');
  }

  #poll(): void {
    const { watch, at, tasks } = this;
    const node = { type: 'node', node: 'pve', status: 'online', uptime: at - this.bootedAt };
    const nas = { type: 'storage', storage: 'nas', node: 'pve', content: 'backup', disk: this.backupBytes };
    const recent = tasks.filter(({ endtime = at }) => at - endtime < DAY);
    watch.sees('/cluster/tasks', recent, at);
    watch.sees('/cluster/resources', [node, nas, this.guest], at);
    for (let depth = 0; depth < 3; depth += 1)
      for (const endpoint of followUpEndpoints(watch.memory.parts, at)) this.#answer(endpoint);
    watch.waits(at);
  }

  #answer(endpoint: string): void {
    const task = this.tasks.find(({ upid }) => endpoint.includes(encodeURIComponent(upid)));
    const lines = task?.log.map((t, index) => ({ n: index + 1, t }));
    let data: unknown = this.tasks.filter(({ id }) => id === '101');
    if (endpoint.endsWith('/config')) data = this.config;
    else if (endpoint.endsWith('/status')) data = { status: 'running' };
    else if (lines) data = lines.slice(Number(/start=(\d+)/.exec(endpoint)?.[1]));
    this.asked.push(endpoint);
    this.watch.sees(endpoint, data, this.at);
  }
}

function running(guest: object = {}, config: object = { onboot: 1 }): Site {
  const site = new Site();
  Object.assign(site.guest, guest);
  site.config = config;
  site.passes(2);
  return site;
}

const ROOT = { who: 'root@pam' };
const OF_NODE = { ...ROOT, id: '' };

describe.each([
  ['with “Start at boot”', {}, { onboot: 1 }],
  ['without it', {}, {}],
  ['under HA', { hastate: 'started' }, {}],
])('a guest %s that a task took down', (_, guest, config) => {
  test.each([
    ['vzreboot', undefined, 10, 'its reboot (vzreboot)'],
    ['vzmigrate', 'migrate', 21, 'its migration (vzmigrate)'],
    ['vzdump', 'backup', 21, 'its backup (vzdump)'],
    ['vzrollback', 'rollback', 21, 'its rollback (vzrollback)'],
  ])('is posted when %s hangs, with its time and that task', (type, lock, minute, holder) => {
    const site = running(guest, config);
    site.task(type);
    site.is('stopped', lock);
    expect(site.passes(5)).toEqual([]);
    expect(site.outcome).toMatchObject({ state: 'excused' });
    expect(site.passes(20)).toEqual([minute - 5]);
    expect(site.news).toMatchObject([{ startedAt: NOW + 120, advice: { id: 'stop-task' } }]);
    expect(site.news[0]?.text).toMatch(/down since .*11:08/);
    expect(site.news[0]?.text).toContain(`held by ${holder}`);
    expect(site.outcome).toMatchObject({ state: 'bad', alertKey: 'guest/101' });
  });

  test.each([
    ['vzreboot', 'OK', 'It did not start again after its reboot.'],
    ['vzreboot', 'startup failed', 'its reboot failed: startup failed'],
    ['vzmigrate', 'migration aborted', 'its migration failed: migration aborted'],
    ['vzrollback', 'got timeout', 'its rollback failed: got timeout'],
  ])('is posted when %s ends with “%s” and leaves it down', (type, status, says) => {
    const site = running(guest, config);
    site.task(type, status);
    site.is('stopped');
    expect(site.passes(7)).toHaveLength(1);
    expect(site.news[0]?.text).toContain(says);
  });
});

test('a guest that a failed task has left locked must be unlocked before it starts', () => {
  const site = running();
  site.task('vzrollback', 'got timeout');
  site.is('stopped', 'rollback');
  site.passes(5);
  expect(site.news[0]?.text).toContain('unlock and start it');
});

test('a start that fails after a reboot is quoted from its log', () => {
  const site = running({ type: 'qemu' });
  site.task('qmreboot', 'OK');
  site.task('qmstart', 'start failed: QEMU exited with code 1').log.push('kvm: cannot set up guest memory');
  site.is('stopped');
  expect(site.passes(5)).toEqual([3]);
  expect(site.news[0]?.text).toContain('cannot set up guest memory');
});

test.each([
  ['stopped', 'qmshutdown', 'down'],
  ['paused', 'qmpause', 'paused'],
])('a VM that a hanging backup has %s in a task of its own was not stopped by a person', (status, type, word) => {
  const site = running({ type: 'qemu' });
  site.task('vzdump', undefined, OF_NODE);
  site.task(type, 'OK', ROOT);
  site.is(status, 'backup');
  expect(site.passes(25)).toEqual([21]);
  expect(site.news[0]?.text).toContain(`has been ${word} since`);
});

test('a container that a hanging backup has frozen is posted although it is listed as running', () => {
  const site = running();
  const { log } = site.task('vzdump');
  log.push('INFO: suspending guest');
  site.is('running', 'backup');
  expect(site.passes(30)).toHaveLength(1);
  log.push('INFO: resuming guest', 'INFO: guest is online again after 1800 seconds');
  site.passes(2);
  expect([site.news.at(-1)?.phase, site.outcome?.state]).toEqual(['ends', 'good']);
});

describe('a task that keeps a guest down', () => {
  test.each([1, 30])('raises no alarm while it makes progress, with a poll every %i min', (step) => {
    const site = running();
    const { log } = site.task('vzmigrate');
    site.is('stopped', 'migrate');
    site.passes(step * 40, (minute) => minute % 15 || log.push(`12:00:00 ${minute}G rpool/subvol-101-disk-0`), step);
    expect(site.watch.news.filter(({ guest }) => guest)).toEqual([]);
    expect(site.passes(30, undefined, step)).toHaveLength(1);
  });

  test.each([
    (minute: number) => `INFO: processed 2.4 GiB in ${minute}m 1s, uploaded 2.3 GiB`,
    (minute: number) => `2027-01-12 09:${minute + 10}:00 09:${minute + 10}:00   1.20G   rpool/subvol-101-disk-0`,
    (minute: number) => `1073741824 bytes (1.1 GB, 1.0 GiB) copied, ${minute * 60} s, ${99 - minute}.1 MB/s`,
  ])('makes no progress if only the time changes in its lines (%#)', (line) => {
    const site = running();
    const { log } = site.task('vzdump');
    site.is('stopped', 'backup');
    expect(site.passes(25, (minute) => log.push(line(minute)))).toEqual([21]);
  });

  test.each([
    ['alone', false, 0],
    ['beside the backup of another node', true, 1],
  ])('that is a silent tar fills its storage %s', (_, hasRival, alerts) => {
    const site = running();
    site.task('vzdump').log.push("INFO: creating vzdump archive '/mnt/pve/nas/dump/vzdump-lxc-101.tar.zst'");
    if (hasRival) site.tasks.push({ upid: site.tasks[0]!.upid.replace(/pve(.*):101:/, 'pve2$1::'), id: '', log: [] });
    site.is('stopped', 'backup');
    expect(site.passes(40, () => (site.backupBytes += GIB))).toHaveLength(alerts);
  });

  test('is taken off the card when it has ended, and the alert ends only when the guest runs', () => {
    const site = running();
    const task = site.task('vzmigrate');
    site.is('stopped', 'migrate');
    site.passes(25);
    site.ends(task, 'received interrupt');
    site.is('stopped');
    site.passes(1);
    expect(site.news.at(-1)).toMatchObject({ phase: 'goes-on', advice: { id: 'start-guest' } });
    site.task('vzstart');
    site.passes(2);
    expect([site.news.length, site.outcome?.state]).toEqual([2, 'bad']);
    site.is('running');
    site.passes(1);
    expect([site.news.at(-1)?.phase, site.news.at(-1)?.unseen]).toEqual(['ends', undefined]);
  });
});

test('HA that tries one start after the other excuses a guest only for a while', () => {
  const site = running({ hastate: 'started' });
  site.is('stopped');
  let start = site.task('vzstart');
  const retry = () => {
    site.ends(start, 'got timeout');
    start = site.task('vzstart');
  };
  expect(site.passes(25, retry)).toEqual([21]);
});

test.each<[string, (site: Site) => unknown]>([
  ['was shut down', (site) => site.task('vzshutdown', 'OK')],
  ['was shut down and then moved', (site) => [site.task('vzshutdown', 'OK'), site.task('vzmigrate')]],
  ['was stopped with all others', (site) => site.task('stopall', 'OK', { id: '' })],
  ['was rolled back without a start', (site) => site.task('vzrollback', 'OK')],
  ['is to be stopped by HA', (site) => (site.guest['hastate'] = 'stopped')],
  ['stopped by itself without “Start at boot”', (site) => (site.config = {})],
])('a guest that %s is not expected to run, and costs no further question', (_, happens) => {
  const site = running();
  happens(site);
  site.is('stopped');
  site.passes(2);
  const asked = site.asked.length;
  site.passes(60, undefined, 10);
  expect([site.news, site.outcome, site.asked.length]).toEqual([[], undefined, asked]);
});

test.each([true, false])(
  'a shutdown that took an hour was wanted all the same (its task has ended: %s)',
  (hasEnded) => {
    const site = running();
    const task = site.task('vzshutdown');
    site.passes(60, undefined, 10);
    if (hasEnded) site.ends(task);
    site.is('stopped');
    site.passes(30, undefined, 5);
    expect([site.news, site.outcome]).toEqual([[], undefined]);
  },
);

test('a guest that stopped while nobody looked is not said to have stopped at the last look', () => {
  const site = running();
  site.at += 120 * MINUTE;
  site.is('stopped');
  site.passes(5);
  expect(site.news[0]?.text).toMatch(/down since .*11:08 UTC or later/);
});

test('a crash right after a person stopped and started a guest is posted', () => {
  const site = running();
  site.task('vzshutdown', 'OK');
  site.task('vzstart', 'OK');
  site.passes(1);
  site.is('stopped');
  expect(site.passes(5)).toEqual([3]);
});

test('a restore that hangs is posted although a person stopped the guest for it, and no clone is blamed', () => {
  const site = running();
  site.task('vzclone', undefined, { id: '102' });
  site.task('vzstop', 'OK');
  site.is('stopped');
  site.passes(2);
  site.task('vzrestore');
  site.is('stopped', 'create');
  expect(site.passes(25)).toHaveLength(1);
  // A shared card shows only this of each guest.
  expect(site.news[0]?.facts?.reason).toMatch(/^down since .*: its restore makes no progress$/);
});

test('a guest that was stopped an hour ago gets its full time when a task makes it wanted again', () => {
  const site = running();
  site.task('vzstop', 'OK');
  site.is('stopped');
  site.passes(60, undefined, 10);
  site.task('vzstart');
  expect(site.passes(12)).toEqual([10]);
});

test('an alert ends without proof when “Start at boot” is switched off', () => {
  const site = running();
  site.task('vzreboot', 'OK');
  site.is('stopped');
  site.passes(4);
  site.config = {};
  site.passes(7);
  expect(site.news).toMatchObject([{ phase: 'opens' }, { phase: 'ends', unseen: true }]);
});

test('no excuse runs out while the cluster does not answer', () => {
  const site = running();
  site.task('vzmigrate');
  site.is('stopped', 'migrate');
  site.passes(5);
  site.watch.waits(site.at + 60 * MINUTE);
  expect(site.news).toEqual([]);
});

describe('around the reboot of a node', () => {
  function rebooted(): Site {
    const site = running();
    site.task('stopall', 'OK', OF_NODE);
    site.task('vzshutdown', 'OK', ROOT);
    site.is('stopped');
    site.passes(2);
    site.bootedAt = site.at + 30;
    site.at += MINUTE;
    return site;
  }

  test('a guest waits for its turn in startall for as long as that goes on', () => {
    const site = rebooted();
    const { log } = site.task('startall', undefined, OF_NODE);
    expect(site.passes(40, (minute) => log.push(`Starting CT ${minute + 200}`))).toEqual([]);
    expect(site.passes(25)).toEqual([20]);
    expect(site.news[0]?.text).toContain('(startall)');
  });

  test('a start that is refused because the guest already runs is no failure, while the list lags behind', () => {
    const site = rebooted();
    expect(site.passes(4)).toEqual([]);
    site.task('vzstart', 'CT 101 already running');
    expect(site.passes(2)).toEqual([]);
    site.is('running');
    expect(site.passes(10)).toEqual([]);
  });

  test('a guest that nothing starts is posted', () => {
    expect(rebooted().passes(15)).toEqual([10]);
  });

  test('a guest that a hanging stopall has stopped is posted', () => {
    const site = running();
    site.task('stopall', undefined, OF_NODE);
    site.task('vzshutdown', 'OK', ROOT);
    site.is('stopped');
    expect(site.passes(25)).toEqual([21]);
  });
});

describe('a guest that is down at the first look', () => {
  const found = (before: (site: Site) => unknown) => {
    const site = new Site();
    site.is('stopped');
    before(site);
    return site;
  };

  test.each<[string, number, (site: Site) => unknown]>([
    ['has crashed', 1, () => undefined],
    ['failed to start', 1, (site) => site.task('vzstart', 'no space left', { ago: 3 * DAY })],
    ['hangs in its start', 1, (site) => site.task('vzstart', undefined, { ago: DAY })],
    ['was stopped before its node booted', 1, (site) => site.task('vzshutdown', 'OK', { ago: 31 * DAY })],
    ['is not started by HA', 6, (site) => (site.guest['hastate'] = 'started')],
    ['hangs in a move', 21, (site) => site.task('vzmigrate', undefined, { ago: DAY })],
  ])('and %s is an existing problem', (_, minute, before) => {
    const site = found(before);
    expect(site.passes(22)).toEqual([minute]);
    expect(site.news[0]).toMatchObject({ facts: { isFromBefore: true }, text: expect.stringContaining('or earlier') });
  });

  test.each<[string, (site: Site) => unknown]>([
    ['was shut down weeks ago', (site) => site.task('vzshutdown', 'OK', { ago: 20 * DAY })],
    ['was created and never started', (site) => site.task('vzcreate', 'OK', { ago: 20 * DAY })],
    ['has no “Start at boot”', (site) => (site.config = {})],
  ])('and %s is none', (_, before) => {
    const site = found(before);
    site.passes(60, undefined, 10);
    expect([site.news, site.outcome]).toEqual([[], undefined]);
  });

  test('is unknown while its config cannot be read', () => {
    const site = found((site) => (site.config = []));
    expect([site.passes(3), site.outcome?.state]).toEqual([[], 'unknown']);
  });
});

test('a guest in a state that Bascule does not know counts as unknown, not as stopped on purpose', () => {
  const site = new Site();
  site.passes(2);
  site.is('dozing');
  site.passes(3);
  expect(site.outcome).toMatchObject({ state: 'unknown' });
});

test('after a pause of monitoring, a guest that was off on purpose and has just been started gets its usual time', () => {
  const site = running();
  site.task('vzshutdown', 'OK');
  site.is('stopped');
  expect(site.passes(5)).toEqual([]);
  // The list of guests lags behind the task.
  expect(site.passes(240, () => site.task('vzstart', 'OK', { ago: 6 }), 240)).toEqual([]);
  expect(site.passes(5)).toEqual([2]);
});

test('after a pause of monitoring, HA gets its usual time for a guest that it has just been told to start', () => {
  const site = running({ hastate: 'stopped', status: 'stopped' });
  expect(site.passes(240, () => (site.guest['hastate'] = 'started'), 240)).toEqual([]);
  expect(site.passes(10)).toEqual([5]);
});

test.each<[string, number, object, (site: Site) => unknown, string?]>([
  ['after a day', DAY, {}, () => {}, 'without a task'],
  ['after a failed shutdown', DAY, {}, (site) => site.task('vzshutdown', 'timeout'), 'after a failed shutdown'],
  [
    'late, with “Start at boot”',
    600,
    { onboot: 1 },
    (site) => site.task('vzstop', 'timeout'),
    'after a failed shutdown',
  ],
  ['within a day', DAY - 1, {}, () => {}],
  ['by a shutdown', DAY, {}, (site) => site.task('vzshutdown', 'OK')],
  ['by a rollback', DAY, {}, (site) => site.task('vzrollback', 'OK')],
  ['with its node', DAY, {}, (site) => Object.assign(site, { bootedAt: site.at + 30 })],
])('a guest that stops %s leaves no problem, and a note only if nothing explains it', (_, uptime, config, act, how) => {
  const site = running({ uptime }, config);
  act(site);
  site.is('stopped');
  expect(site.passes(8)).toEqual([]);
  const note = `101 db on pve stopped ${how}: it was shut down from inside or has crashed`;
  expect(site.news.map(({ text }) => text)).toEqual(how ? [note] : []);
  expect(site.outcome).toBeUndefined();
});

test('the alert about a guest that stopped without a task names both causes, and comes without a note', () => {
  const site = running({ uptime: DAY });
  site.is('stopped');
  site.passes(5);
  expect(site.news).toMatchObject([{ phase: 'opens', text: expect.stringContaining('from inside or has crashed') }]);
});

test('a halted VM was last seen running before it was halted', () => {
  const site = running({ type: 'qemu' });
  site.is('io-error');
  site.passes(5);
  expect(site.outcome).toMatchObject({ state: 'bad', lastSuccessAt: NOW + 120 });
});
