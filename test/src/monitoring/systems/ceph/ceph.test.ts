import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { finalNews, newsAsJsonLine, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { systemQuestionsToAsk } from '../../../../../src/monitoring/detectors/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';

/** Inputs that are not recorded follow Ceph's manual ("Health checks", "Placement group states") and the API viewer of Proxmox. */

const STATUS = '/cluster/ceph/status';
const NODES = ['ovh1', 'ovh2', 'ovh3'];
const ABSENT = 'binary not installed: /usr/bin/ceph-mon';

const status = (checks: Record<string, object> = {}, state = 'active+clean', pgmap: object = {}) => ({
  health: { status: Object.keys(checks).length > 0 ? 'HEALTH_WARN' : 'HEALTH_OK', checks },
  quorum_names: NODES,
  osdmap: { num_osds: 3, num_up_osds: checks['OSD_DOWN'] ? 2 : 3, num_in_osds: 3 },
  pgmap: { pgs_by_state: [{ state_name: state, count: 32 }], ...pgmap },
});
const says = (message: string) => ({ summary: { message } });
const DOWN = { OSD_DOWN: { detail: [{ message: 'osd.2 (root=default,host=nœud trois) is down' }] } };
const NOOUT = { OSDMAP_FLAGS: says('noout flag(s) set') };

class Watch extends DetectorDriver {
  at = 1_800_000_000;
  away = '';

  passes(seconds: number): void {
    this.at += seconds;
    const nodes = NODES.map((name) => ({ type: 'node', name, online: Number(name !== this.away) }));
    this.sees('/cluster/status', [{ type: 'cluster', name: 'off', quorate: 1, nodes: 3 }, ...nodes], this.at);
  }

  hears(data: unknown, seconds = 60, endpoint = STATUS): string[] {
    this.passes(seconds);
    return this.sees(endpoint, data, this.at).map(
      ({ incident, phase, severity }) => `${incident} ${phase} ${severity}`,
    );
  }

  /** Wherever it asks. */
  fails(status: number, error: string): string[] {
    return gistOf(this.asked.flatMap((endpoint) => this.sees(endpoint, undefined, this.at, { status, error })));
  }

  get asked(): string[] {
    return systemQuestionsToAsk(this.memory, this.at).flatMap(({ endpoint }) =>
      endpoint.endsWith('/ceph/status') ? endpoint : [],
    );
  }

  get report() {
    return systemReports(this.memory.parts)
      .map(asRead)
      .find(({ system }) => system === 'ceph');
  }
}

function healthy(): Watch {
  const watch = new Watch();
  expect(watch.hears(status())).toEqual([]);
  return watch;
}

const folder = new URL('../../../../fixtures/recordings/programs/ceph/', import.meta.url);

describe('recordings of Ceph 16.2', () => {
  test.each([
    ['health-ok', 'OK', []],
    ['ok-after-osd-return', 'OK', []],
    ['warn-flag-noout-only', 'OK, noout set', []],
    ['warn-osd-down', '1 of 3 disks DOWN', ['ceph opens warning']],
    ['warn-osd-down-noout', '1 of 3 disks DOWN', ['ceph opens warning']],
    ['warn-mon-down', '1 of 3 monitors DOWN', ['ceph opens warning']],
    ['warn-mgr-down', '1 of 3 monitors DOWN', ['ceph opens warning']],
    ['warn-nearfull', 'nearly full', ['ceph opens warning']],
    ['err-full', 'disk FULL, writes stop', ['ceph/data opens critical']],
    ['err-or-warn-two-osds-down-pgs-inactive', 'some data CANNOT be used', ['ceph/data opens critical']],
  ])('%s is "%s", with or without the details that Proxmox adds', (name, state, news) => {
    const read = (file: string) => JSON.parse(readFileSync(new URL(`${name}/${file}.json`, folder), 'utf8'));
    for (const data of [read('status'), { ...read('status'), health: read('health-detail') }]) {
      const watch = new Watch();
      expect(watch.hears(data)).toEqual(news);
      expect(watch.report?.state).toBe(state);
      expect(watch.report?.unknown).toHaveLength(name === 'warn-mgr-down' ? 1 : 0);
    }
  });
});

test('a disk that restarts is no news; one that stays down is, once, and muted checks count for nothing', () => {
  const watch = healthy();
  const down = status({ ...DOWN, OLD: { muted: true } });
  expect([down, down, status(), down].flatMap((one) => watch.hears(one))).toEqual([]);
  expect(watch.hears(down, 300)).toEqual(['ceph opens warning']);
  expect(watch.news.at(-1)?.text).toContain('Down: osd.2 on nœud trois.');
  expect(watch.news.at(-1)?.facts).toMatchObject({ checks: ['OSD_DOWN'], usable: true });
  expect(watch.hears(status({ ...DOWN, PG_DEGRADED: {}, OSD_HOST_DOWN: {} }))).toEqual([]);
  const damaged = { ...status(), health: { status: 'HEALTH_ERR', checks: { OSD_SCRUB_ERRORS: {} } } };
  expect(watch.hears(damaged)).toEqual(['ceph goes-on error']);
  expect(watch.hears(status())).toEqual(['ceph ends info']);
});

test.each([
  ['too few copies', { PG_AVAILABILITY: {} }, 'undersized+peered', 'ceph/data'],
  ['a stale group', { PG_AVAILABILITY: {} }, 'stale+active+clean', 'ceph/data'],
  ['a pool at its quota', { POOL_FULL: {} }, 'active+clean', 'ceph/data'],
  ['CephFS without a server', { MDS_ALL_DOWN: {} }, 'active+clean', 'ceph/data'],
  ['the flag pause', { OSDMAP_FLAGS: says('pauserd,pausewr flag(s) set') }, 'active+clean', 'ceph/data'],
  ['an unfound object', {}, 'active+recovery_unfound+degraded', 'ceph/lost'],
])('%s alarms at once and by itself, beside an open warning', (_, checks, state, key) => {
  const watch = new Watch();
  watch.hears(status(DOWN));
  expect(watch.hears(status({ ...DOWN, ...checks }, state))).toEqual([`${key} opens critical`]);
  expect(watch.news.at(-1)?.facts).toMatchObject({ nature: 'data', usable: false });
  expect(watch.hears(status(DOWN))).toEqual([`${key} ends info`]);
});

test('groups that are not reported neither begin nor end an alarm', () => {
  const watch = healthy();
  expect(watch.hears(status({}, 'unknown'))).toEqual([]);
  expect(watch.report?.state).toBe('unknown');
  expect(watch.hears(status({ PG_AVAILABILITY: {} }, 'down'))).toEqual(['ceph/data opens critical']);
  expect(watch.hears(status({}, 'unknown'))).toEqual([]);
});

test.each([
  ['SLOW_OPS', 100],
  ['PG_DEGRADED', 900],
  ['OF_A_LATER_RELEASE', 900],
])('%s is posted after %i s', (code, seconds) => {
  const watch = healthy();
  const bad = status({ [code]: {} });
  expect([...watch.hears(bad), ...watch.hears(bad, seconds - 1)]).toEqual([]);
  expect(watch.hears(bad, 1)).toEqual(['ceph opens warning']);
});

test('the time until all copies are back comes from the speed of some minutes', () => {
  const watch = healthy();
  for (const rate of [10, 60])
    watch.hears(status({}, 'active+degraded', { degraded_objects: 12_000, recovering_objects_per_sec: rate }));
  expect(watch.report?.lines).toContain('All copies are back in about 10 min, at this speed.');
});

test('noout is no alarm for as long as a command can want it, and one when it was forgotten', () => {
  const watch = healthy();
  expect([...watch.hears(status(NOOUT)), ...watch.hears(status(NOOUT), 86_400)]).toEqual([]);
  expect(watch.hears(status(NOOUT), 3600)).toEqual(['ceph/flags opens warning']);
  expect(watch.hears(status({ ...NOOUT, ...DOWN }))).toEqual([]);
  expect(watch.hears(status())).toEqual(['ceph/flags ends info']);
});

test('the fullest disk of each node is shown, and disks that run an old version are advice', () => {
  const watch = healthy();
  const disk = (id: number, percent_used: number, ceph_version_short: string) => ({
    type: 'osd',
    name: `osd.${id}`,
    status: 'up',
    percent_used,
    ceph_version_short,
  });
  const host = {
    type: 'host',
    name: 'ovh1',
    version: '19.2.3',
    children: [disk(0, 20, '19.2.3-pve1'), disk(1, 80, '18.2.7')],
  };
  watch.hears({ root: { children: [{ type: 'root', children: [host] }] } }, 1, '/nodes/ovh1/ceph/osd');
  watch.hears(status());
  expect(watch.report?.table?.rows).toEqual([['ovh1', '2 of 2', expect.stringMatching(/^80/)]]);
  expect(watch.report?.advice).toMatchObject([
    { key: 'ceph/versions' },
    { says: 'Not restarted since Ceph was updated: osd.1.' },
  ]);
});

describe('a call that fails', () => {
  test.each([500, 596, 0])('with %i on every node is the worst news', (code) => {
    const watch = healthy();
    expect(watch.fails(code, 'got timeout')).toEqual([]);
    expect(watch.report?.state).toBe('unknown');
    watch.passes(60);
    expect(watch.fails(code, 'got timeout')).toEqual(['ceph-health critical opens']);
    expect(watch.hears(status())).toEqual(['ceph/monitors ends info']);
  });

  test('says nothing of Ceph while Proxmox is out of reach too, or the token may not ask', () => {
    const watch = healthy();
    for (const code of [0, 0, 0, 403, 403]) {
      watch.at += 60;
      expect(watch.fails(code, 'no')).toEqual([]);
    }
  });

  test.each([ABSENT, 'got timeout'])('on one node (%s) makes another one the node to ask', (error) => {
    const watch = healthy();
    watch.fails(500, error);
    expect(watch.asked).toContain('/nodes/ovh2/ceph/status');
    expect(watch.hears(status(), 10, '/nodes/ovh2/ceph/status')).toEqual([]);
    expect(watch.asked).toEqual(['/nodes/ovh2/ceph/status']);
  });

  test('since Ceph was removed on purpose ends its alerts', () => {
    const watch = new Watch();
    watch.hears(status(DOWN));
    expect(watch.fails(500, ABSENT)).toEqual([]);
    expect(watch.fails(500, 'pveceph configuration not initialized')).toEqual(['ceph-ok info ends']);
    expect(watch.report).toBeUndefined();
  });

  test('where none is installed is nothing, and other nodes are asked only if a storage is on Ceph', () => {
    const watch = new Watch();
    watch.passes(0);
    watch.fails(500, ABSENT);
    expect([watch.report, watch.asked]).toEqual([undefined, [STATUS]]);
    watch.hears([{ type: 'storage', plugintype: 'rbd' }], 1, '/cluster/resources');
    expect(watch.asked).toHaveLength(4);
  });
});

test.each([
  [undefined],
  ['x'],
  [{}],
  [{ health: status().health }],
  [{ ...status(), health: { overall_status: 'HEALTH_OK' } }],
])('an answer that cannot be read (%#) is unknown and ends nothing', (data) => {
  const watch = new Watch();
  watch.hears(status(DOWN));
  expect([...watch.hears(data), ...watch.hears(data)]).toEqual([]);
  expect(watch.report?.unknown?.[0]).toContain('a form that Bascule does not know');
});

test.each([
  ['is well by now', status()],
  ['goes on', status(DOWN)],
  ['stops data', status({ OSD_FULL: {} })],
])('an incident from before an upgrade that %s ends once', (_, first) => {
  const watch = new Watch();
  watch.memory.parts['ceph'] = { told: 'HEALTH_WARN true OSD_DOWN' };
  const news = [first, status(), status()].flatMap((one) => watch.hears(one));
  expect(news.filter((one) => one === 'ceph ends info')).toHaveLength(1);
});

test('a replay gives a row for the beginning and the end, also of Nautilus', () => {
  const timeline = [status(), ...Array(6).fill(status(DOWN)), status()].map((data, minute) => ({
    t: minute * 60,
    endpoint: STATUS,
    status: 200,
    body: { data: { ...data, osdmap: { osdmap: data.osdmap } } },
  }));
  const rows = finalNews(replay(readRecording(JSON.stringify({ timeline }), 'ceph'))).map((one) =>
    JSON.parse(newsAsJsonLine(one)),
  );
  expect(rows).toMatchObject([
    { kind: 'ceph-health', incident: 'ceph', startedAt: 60, status: 'HEALTH_WARN', osds: { total: 3, up: 2, in: 3 } },
    { kind: 'ceph-ok', incident: 'ceph', endedAt: 420, status: 'HEALTH_OK', checks: [], usable: true },
  ]);
});

test('nearly full is not resolved by becoming full', () => {
  const watch = healthy();
  watch.hears(status({ OSD_NEARFULL: {} }));
  expect([1, 2].flatMap(() => watch.hears(status({ OSD_FULL: {} })))).toEqual(['ceph/data opens critical']);
  expect(watch.hears(status())).toEqual(['ceph ends info', 'ceph/data ends info']);
});

describe('a dead disk', () => {
  const STANDING = { AUTH_INSECURE_KEYS_ALLOWED: says('Monitors allow insecure key types') };
  const down = (...ids: number[]) => ({
    OSD_DOWN: { detail: ids.map((id) => ({ message: `osd.${id} (root=default,host=ovh3) is down` })) },
  });
  const of = (checks: Record<string, object>, up: number, inside: number, total = 9) => ({
    ...status(checks),
    osdmap: { num_osds: total, num_up_osds: up, num_in_osds: inside },
  });
  const stays = (watch: Watch, data: object) => [...watch.hears(data), ...watch.hears(data, 300)];

  test('stays open when Ceph has marked it out and is content, until it is up again', () => {
    const watch = new Watch();
    watch.hears(of(down(4), 8, 9));
    expect(stays(watch, of({}, 8, 8))).toEqual(['ceph goes-on warning']);
    expect(watch.news.at(-1)?.text).toMatch(
      /^Ceph: 1 of 9 disks DOWN and out\n.*\nDown: osd.4 on ovh3. Ceph has marked/,
    );
    expect(watch.hears(of({}, 9, 9))).toEqual(['ceph ends info']);
    expect(watch.news.at(-1)?.unseen).toBeUndefined();
  });

  test('beside a warning that has stood has an alert of its own, which a restart does not get', () => {
    const watch = new Watch();
    watch.hears(of(STANDING, 9, 9));
    watch.at += 36_000;
    expect([of({ ...STANDING, ...down(1) }, 8, 9), of(STANDING, 9, 9)].flatMap((one) => watch.hears(one))).toEqual([]);
    expect(stays(watch, of({ ...STANDING, ...down(4) }, 8, 9))).toEqual(['ceph/disks opens warning']);
    expect(stays(watch, of(STANDING, 8, 8))).toEqual(['ceph/disks goes-on warning']);
    expect(watch.hears(of({}, 8, 8))).toEqual(['ceph ends info']);
    expect(watch.news.at(-1)?.text).toBe('Ceph has no warning left but for its dead disks');
  });

  test('does not hide a second one, which is a new part once it has stayed down', () => {
    const watch = new Watch();
    for (const data of [of(down(4), 8, 9), of({}, 8, 8)]) watch.hears(data, 600);
    expect([of(down(1), 7, 8), of({}, 8, 8)].flatMap((one) => watch.hears(one))).toEqual([]);
    expect(stays(watch, of(down(7), 7, 8))).toEqual(['ceph goes-on warning']);
    expect(watch.news.at(-1)?.parts?.toSorted()).toEqual(['osd.4', 'osd.7']);
    watch.hears(of({}, 7, 7));
    watch.hears(of({}, 8, 8));
    expect(watch.news.at(-1)?.text).toContain('Down: 1 disk.');
  });

  test('that was out before monitoring began gets its name from the tree, and is no new part by that', () => {
    const watch = new Watch();
    expect(watch.hears(of({}, 8, 8))).toEqual(['ceph opens warning']);
    const host = { type: 'host', name: 'ovh2', children: [{ type: 'osd', name: 'osd.3', status: 'down' }] };
    watch.hears({ root: { children: [host] } }, 1, '/nodes/ovh1/ceph/osd');
    expect(watch.hears(of({}, 8, 8))).toEqual([]);
    expect(watch.report?.troubles[0]?.means).toContainEqual(expect.stringContaining('osd.3 on ovh2'));
  });

  test.each([
    ['removed', of({}, 8, 8, 8)],
    ['muted', of({ OSD_DOWN: { muted: true } }, 8, 9)],
  ])('that is %s is no longer seen, not resolved', (how, data) => {
    const watch = new Watch();
    watch.hears(of(down(4), 8, 9));
    watch.hears(data);
    expect(watch.news.at(-1)).toMatchObject({ phase: 'ends', unseen: true, text: expect.stringContaining(how) });
  });

  test('is not one that was emptied first and then stopped', () => {
    const watch = new Watch();
    expect([of({}, 9, 9), of({}, 9, 8), of({}, 8, 8)].flatMap((one) => stays(watch, one))).toEqual([]);
    expect(watch.report?.state).toBe('OK, 1 disk down');
  });
});

test('a new warning beside one that has stood is a new part, after its own wait', () => {
  const watch = new Watch();
  watch.hears(status({ RECENT_CRASH: {} }));
  const both = status({ RECENT_CRASH: {}, SLOW_OPS: {} });
  expect([watch.hears(both, 3600), watch.hears(both, 100)]).toEqual([[], ['ceph goes-on warning']]);
  expect(watch.news.at(-1)?.parts).toEqual(['slow requests', 'RECENT_CRASH']);
});

describe('the disks of one node', () => {
  const ofThird = { OSD_DOWN: { detail: [{ message: 'osd.2 (root=default,host=ovh3) is down' }] } };
  const lives = (watch: Watch, minutes: number, away: string, more = {}) => {
    watch.away = away;
    return Array.from({ length: minutes }).flatMap(() => watch.hears(status({ ...ofThird, ...more })));
  };

  test('are no alert while it reboots, but when they do not come back with it', () => {
    const watch = healthy();
    expect([...lives(watch, 8, 'ovh3'), ...lives(watch, 4, '')]).toEqual([]);
    expect(lives(watch, 1, '')).toEqual(['ceph opens warning']);
  });

  test('are one when it stays away, or guests suffer', () => {
    expect(lives(healthy(), 16, 'ovh3')).toEqual(['ceph opens warning']);
    expect(lives(healthy(), 3, 'ovh3', { SLOW_OPS: {} })).toEqual(['ceph opens warning']);
  });

  test('need that node back while it is unreachable, and no new disk', () => {
    const watch = healthy();
    lives(watch, 16, 'ovh3');
    expect(watch.news.at(-1)?.text).toContain('Next: bring back ovh3, which is unreachable. Stop no other');
    expect(lives(watch, 4, '')).toEqual([]);
    expect(watch.report?.troubles[0]?.next.says).toBe('wait a few minutes: Ceph is starting on ovh3.');
    expect(lives(watch, 1, '')).toEqual(['ceph goes-on warning']);
    expect(watch.report?.troubles[0]?.next.says).toContain('start or replace the disk');
  });

  test('name it also beside another warning, which no silence of that node may hide', () => {
    const watch = healthy();
    lives(watch, 6, '', { RECENT_CRASH: {} });
    expect(watch.report?.troubles[0]?.nodes).toEqual(['ovh3']);
    expect(watch.news.at(-1)).not.toHaveProperty('node');
  });
});

test('the space of a large Ceph is in TiB', () => {
  const watch = healthy();
  watch.hears(status({}, 'active+clean', { bytes_used: 6353 * 2 ** 30, bytes_total: 12 * 2 ** 40 }));
  expect(watch.report?.lines).toContain('Space, all copies counted: 6.2 TiB of 12 TiB');
});
