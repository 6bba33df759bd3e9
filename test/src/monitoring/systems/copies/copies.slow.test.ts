import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { MonitoringLimits } from '../../../../../src/core/alerts/news.ts';
import { diskCopyStatusOf } from '../../../../../src/core/systems/zfs-copies.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
  detectTimedNews,
  systemQuestionsToAsk,
} from '../../../../../src/monitoring/detectors/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';
import { T0, Timeline } from '../../timeline.ts';

/** Made from the names and schedules of sanoid and syncoid, in the form that test/adapters/ssh/agent/questions/copies.slow.test.ts shows. */

const HOUR = 3600;
const volume = (vmid: number) => `rpool/data/subvol-${vmid}-disk-0`;
const copy = (vmid: number) => `tank/from-ovh1/ct${vmid}`;

/** Guests on ovh1 whose disks get a snapshot each hour, and a machine that receives them. */
class Site {
  at = T0;
  /** The newest snapshot, and by vmid the newest that the copy has. */
  made = T0;
  readonly sent = new Map<number, number>();
  tags = '';
  unchanged = false;
  suspended: string[] = [];
  status = 200;
  readonly memory = blankDetectorMemory('off');
  readonly vmids: number[];
  readonly host: string;
  readonly limits: MonitoringLimits;

  constructor(vmids = [101], host = 'ovh3', limits: Partial<MonitoringLimits> = {}) {
    this.vmids = vmids;
    this.host = host;
    this.limits = { ...DEFAULT_MONITORING_LIMITS, ...limits };
    this.send();
  }

  send(vmids = this.vmids): void {
    for (const vmid of vmids) this.sent.set(vmid, this.made);
  }

  /** What is posted meanwhile. Sanoid and syncoid run each hour, unless `each` does something else. */
  hours(many: number, each: (hour: number) => void = () => this.runs()): string[] {
    return Array.from({ length: many }, (_, hour) => {
      this.at += HOUR;
      each(hour + 1);
      return this.#looks();
    }).flat();
  }

  runs(vmids = this.vmids): void {
    this.made = this.at;
    this.send(vmids);
  }

  stalls = (many: number) => this.hours(many, () => this.runs([]));

  get report() {
    return systemReports(this.memory.parts)
      .map(asRead)
      .find(({ system }) => system === 'copies')!;
  }

  get standing() {
    return diskCopyStatusOf(this.report.copies?.guests[101]?.disks ?? [], this.at);
  }

  #looks(): string[] {
    const { vmids, made, suspended, unchanged, tags } = this;
    const times = (newest: number, many: number) => Array.from({ length: many }, (_, back) => newest - back * HOUR);
    const dataset = (name: string, vmid: number, newest: number) => ({
      ...{ name, id: name },
      series: {
        hourly: times(newest, 4)
          .map((at) => `${vmid}${at}@${at}`)
          .join(' '),
      },
    });
    const own = vmids.map((vmid) => ({
      ...dataset(volume(vmid), vmid, made),
      ...{
        newest: `${vmid}${made}`,
        unchanged,
        older: times(made, 36)
          .map((at) => `${vmid}${at}`)
          .join(' '),
      },
    }));
    const guests = vmids.map((vmid) => ({
      vmid,
      disks: [{ key: 'rootfs', source: `zfs:${vmid}`, dataset: volume(vmid) }],
    }));
    const copies = suspended.length > 0 ? [] : [...this.sent].map(([vmid, at]) => dataset(copy(vmid), vmid, at));
    const none = { vmids: [[100, 999_999_999]], suspended: [], guests: [], datasets: [] };
    const rows = [...vmids, 999].map((vmid) => ({
      type: 'lxc',
      vmid,
      name: `ct${vmid}`,
      node: 'ovh1',
      status: 'running',
      tags,
    }));
    const source = { ...none, guests, datasets: this.host === 'ovh1' ? [...own, ...copies] : own };
    const answers = {
      '/cluster/status': new Timeline().status('ovh1'),
      '/cluster/resources': rows,
      [`ssh:${this.host}/copies`]: { ...none, suspended, datasets: copies },
      'ssh:ovh1/copies': source,
    };
    for (const [endpoint, data] of Object.entries(answers)) {
      const status = endpoint.includes(this.host) ? this.status : 200;
      const error = status === 200 ? undefined : 'no route to host';
      detectNews(this.memory, { cluster: 'off', at: this.at, via: 'ovh1', endpoint, status, data, error }, this.limits);
    }
    return detectTimedNews(this.memory, this.at, this.limits)
      .news.filter(({ kind }) => kind.startsWith('copy-'))
      .map(({ phase, unseen, text }) => `${unseen ? 'unseen' : phase}: ${text}`);
  }
}

/** It has been watched for long enough that its rhythm is known. */
function known(...given: ConstructorParameters<typeof Site>): Site {
  const site = new Site(...given);
  expect(site.hours(30)).toEqual([]);
  return site;
}

const titles = (texts: readonly string[]) => texts.map((text) => text.split('\n')[0]);

test('one stalled syncoid for twenty guests is one alert, which ends when they all arrive again', () => {
  const site = known(Array.from({ length: 20 }, (_, n) => 101 + n));
  expect(site.report.state).toBe('OK, 20 guests');
  // It hung half way through its last run.
  site.hours(1, () => site.runs(site.vmids.slice(0, 10)));
  expect(site.stalls(2)).toEqual([]);
  expect(site.stalls(1)).toMatchInlineSnapshot(`
    [
      "opens: Copies STALLED to ovh3: 20 guests, for over 3 h
    New ones used to arrive about every 1 h.
    What was written on ovh1 since is not on ovh3.
    Old copies: 101 ct101, 102 ct102, 103 ct103, 104 ct104, 105 ct105, 106 ct106, 107 ct107, 108 ct108 and 12 more
    Next: check the job that sends them, such as syncoid, and the free space on ovh3.",
    ]
  `);
  expect(site.standing).toEqual({ state: 'current', says: 'copy on ovh3 is 3 h old' });
  expect(site.stalls(1)).toEqual([]);
  expect(site.standing?.state).toBe('old');
  expect(titles(site.hours(1, () => site.runs([101])))).toEqual([expect.stringMatching(/^goes-on: .* 19 guests/)]);
  expect(site.hours(1)).toEqual(['ends: Copies to ovh3 arrive again']);
});

test('a copy that is sent each night is not late by day, and is when two nights bring none', () => {
  const site = new Site();
  expect(site.hours(24 * 6, (hour) => site.runs(hour % 24 === 0 ? [101] : []))).toEqual([]);
  expect(site.stalls(37)).toEqual([]);
  expect(titles(site.stalls(1))).toEqual(['opens: Copies STALLED to ovh3: 1 guest, for over 1 d']);
});

test('a copy stays known when all the snapshots that showed it are pruned', () => {
  const site = known();
  expect(titles(site.stalls(24 * 20)).at(-1)).toBe('goes-on: Copies STALLED to ovh3: 1 guest, for over 20 d');
});

test('when sanoid stops, the snapshots are blamed and not the copy', () => {
  const site = known();
  expect(site.hours(5, () => site.send())).toMatchInlineSnapshot(`
    [
      "opens: Snapshots STALLED on ovh1: 1 guest, for over 3 h
    New ones used to arrive about every 1 h.
    What was written since is in none of them, and reaches no copy that is made from them.
    No new snapshots: 101 ct101
    Next: check the job that makes them, such as sanoid, and the free space on ovh1.",
    ]
  `);
  expect(site.hours(1)).toEqual(['ends: Snapshots on ovh1 are made again']);
});

test('nothing is late of a disk to which nothing is written', () => {
  const site = known();
  site.unchanged = true;
  expect(site.hours(50, () => {})).toEqual([]);
  expect(site.standing?.state).toBe('current');
});

test('a copy that somebody sends once is never an alert, and is shown with its age', () => {
  const site = new Site();
  site.sent.clear();
  site.stalls(2);
  site.send();
  expect(site.stalls(72)).toEqual([]);
  expect(site.standing).toEqual({ state: 'old', says: 'copy on ovh3 is 3 d old' });
});

test('one that was there before the bot and is never renewed is told, and given up after two weeks', () => {
  const told = titles(new Site().stalls(24 * 17));
  expect(told[0]).toBe('opens: Copies STALLED to ovh3: 1 guest, for over 1 d');
  expect(told.at(-1)).toBe(
    'unseen: stalled copies to ovh3, which were not renewed for 14 d, and now count as made once',
  );
});

test.each([
  ['copy is destroyed', (site: Site) => site.sent.clear(), 'were removed, or whose guests were'],
  ['guest is destroyed', (site: Site) => site.vmids.pop(), 'were removed, or whose guests were'],
  ['guest gets a tag', (site: Site) => (site.tags = 'ignore-copies'), 'the tag ignore-copies excepts'],
])('when the %s, an open alert ends as no longer seen, and none opens', (_, change, why) => {
  const [stalled, well] = [known(), known()];
  stalled.stalls(4);
  for (const site of [stalled, well]) change(site);
  expect(stalled.stalls(3)).toEqual([`unseen: stalled copies to ovh3, which ${why}`]);
  expect(well.stalls(6)).toEqual([]);
});

test('a tag says how old a copy may get', () => {
  const site = known([101], 'ovh3', {
    systems: { ...DEFAULT_MONITORING_LIMITS.systems, byTag: { slow: { copyTooOld: 10 * HOUR } } },
  });
  site.tags = 'slow';
  expect(site.stalls(10)).toEqual([]);
  expect(site.stalls(1)).toHaveLength(1);
});

test('the copies on a suspended pool are unknown: no alert opens, and none ends', () => {
  const [stalled, well] = [known(), known()];
  stalled.stalls(4);
  for (const site of [stalled, well]) {
    site.suspended = ['tank'];
    expect(site.stalls(8)).toEqual([]);
    expect(site.standing?.says).toMatch(
      /^copy on ovh3 is \d+ h old if it is still there: pool tank on ovh3 is suspended/,
    );
  }
  expect(stalled.report.troubles).toHaveLength(1);
  expect(well.report.unknown).toEqual(['Snapshots on ovh3: pool tank is suspended']);
});

test('a copy on the guest’s own node is none', () => {
  const site = known([101], 'ovh1');
  expect(site.standing).toBeUndefined();
  expect(site.report.copies?.guests[101]?.disks[0]?.isCopiedBeside).toBe(true);
});

test('a machine outside the cluster is asked, holds copies, and is missed when they are due', () => {
  const site = known([101], 'vault', { withAgent: ['ovh1'], copyHosts: { vault: '192.0.2.9' } });
  const asked = (at: number) =>
    systemQuestionsToAsk(site.memory, at, site.limits).find(({ endpoint }) => endpoint === 'ssh:vault/copies');
  expect([asked(site.at)?.every, asked(site.at + 900)?.every]).toEqual([1800, 60]);
  expect(site.standing).toEqual({ state: 'current', says: 'copy on vault is 0 s old' });
  site.status = 0;
  expect(site.stalls(3)).toEqual([]);
  expect(site.stalls(9)).toMatchInlineSnapshot(`
    [
      "opens: Copies UNKNOWN: vault cannot be read
    Reason: no route to host
    New copies were due there. Whether they came is not known.
    Copied there: 101 ct101
    Next: check that vault runs, its pools, and the bot’s SSH access to it.",
    ]
  `);
  site.status = 200;
  // Syncoid has not had its turn yet.
  expect(site.stalls(1)).toEqual(['ends: Copies on vault can be read again']);
  expect(site.hours(2)).toEqual([]);
});

test('a recording of a copy that has stood still for a week gives its row without a config', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/devices/copy-stalled.json', import.meta.url),
    'utf8',
  );
  const news = finalNews(replay(readRecording(text, 'copy-stalled.json')));
  expect(news.map(({ kind, text }) => `${kind} ${text.split('\n')[0]}`)).toEqual([
    'copy-stale Copies STALLED to ovh3: 1 guest, for over 7 d',
  ]);
});
