import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { systemsSchema } from '../../../../../src/config/schema-systems.ts';
import type { News } from '../../../../../src/core/alerts/news.ts';
import { visibleSystemReport } from '../../../../../src/incidents/visible-system-report.ts';
import {
  blankDetectorMemory,
  DEFAULT_MONITORING_LIMITS,
  detectNews,
  detectTimedNews,
  systemQuestionsToAsk,
} from '../../../../../src/monitoring/detectors/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';

/** Answers are made after the manuals of systemctl and of cgroup v2. */

const GIB = 1024 ** 3;
const RUNNING = { load: 'loaded', active: 'active', sub: 'running', result: 'success', type: 'simple', remains: 'no' };
const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code' };
const DEAD = { active: 'inactive', sub: 'dead' };
const STARTING = { active: 'activating', sub: 'start' };
const NONE = { kills: 0, atLimit: 0 };
const AT_ITS_LIMIT = { kills: 2, atLimit: 2, atOwnLimit: 2 };

/** One node with the container 104, and a look each minute. */
class Cluster {
  at = 1_800_000_000;
  memory = blankDetectorMemory('off');
  limits = { ...DEFAULT_MONITORING_LIMITS, withAgent: ['a'] };
  guest = { type: 'lxc', vmid: 104, name: 'db', node: 'a', status: 'running', uptime: 9000, tags: 'Data', lock: '' };
  isListed = true;
  unit: object = {};
  /** What the node says of the container in place of its units; a number is the status of the whole question. */
  instead: object | number | undefined;
  counters = { vmid: 104, cgroup: '1', ...NONE, atOwnLimit: 0, limit: GIB };
  node = { boot: 'one', own: NONE, vms: NONE };
  news: News[] = [];

  constructor(services: object[] = [{ guests: [104], units: ['mongod.service'] }]) {
    this.names(services).lives(1);
  }

  names(services: object[]): this {
    this.limits.systems = {
      ...DEFAULT_MONITORING_LIMITS.systems,
      services: systemsSchema.parse({ services }).services,
    };
    return this;
  }

  get report() {
    return systemReports(this.memory.parts)
      .map(asRead)
      .find(({ system }) => system === 'services')!;
  }

  /** The titles of what is new. */
  lives(minutes: number, each = () => {}): string[] {
    this.news = [];
    for (let n = 0; n < minutes; n += 1) {
      this.at += 60;
      each();
      this.#looks();
      const { news } = detectTimedNews(this.memory, this.at, this.limits);
      this.news.push(...news.filter(({ facts }) => facts?.['system'] === 'services'));
      this.memory = JSON.parse(JSON.stringify(this.memory));
    }
    return this.news.map(({ text, unseen }) => `${unseen ? 'unseen: ' : ''}${text.split('\n')[0]}`);
  }

  #looks(): void {
    const sees = (endpoint: string, data: unknown, status = 200) =>
      detectNews(this.memory, { cluster: 'off', via: 'a', at: this.at, endpoint, status, data }, this.limits);
    sees('/cluster/status', [
      { type: 'cluster', quorate: 1 },
      { type: 'node', name: 'a', online: 1 },
    ]);
    const vm = { type: 'qemu', vmid: 200, name: 'vm', node: 'a', status: 'running' };
    sees('/cluster/resources', this.isListed ? [vm, this.guest] : [vm]);
    const { instead, unit } = this;
    for (const { endpoint } of systemQuestionsToAsk(this.memory, this.at, this.limits)) {
      const isThere = this.isListed && this.guest.status === 'running';
      if (endpoint === 'ssh:a/oomkills') sees(endpoint, { ...this.node, containers: isThere ? [this.counters] : [] });
      if (endpoint !== 'ssh:a/ctunits') continue;
      const answer = instead ?? { state: 'ok', facts: [{ name: 'mongod', ...RUNNING, ...unit }] };
      if (typeof answer === 'number') sees(endpoint, undefined, answer);
      else sees(endpoint, { containers: [{ vmid: 104, ...answer }] });
    }
  }
}

function failing(): Cluster {
  const cluster = new Cluster();
  cluster.unit = FAILED;
  cluster.lives(3);
  return cluster;
}

describe('a service that the config names', () => {
  test.each([
    [FAILED, 'FAILED'],
    [DEAD, 'STOPPED'],
    [{ ...DEAD, type: 'oneshot', remains: 'yes' }, 'STOPPED'],
    [{ ...DEAD, load: 'masked' }, 'MASKED'],
    [{ ...DEAD, load: 'not-found' }, 'NOT FOUND'],
    [{ ...DEAD, load: 'bad-setting' }, 'FAILED'],
  ])('%j is posted once as %s, and resolved only when it runs', (unit, is) => {
    const cluster = new Cluster();
    cluster.unit = unit;
    expect(cluster.lives(2)).toEqual([]);
    expect(cluster.lives(3)).toEqual([`Service ${is}: mongod in 104 db`]);
    expect(cluster.news[0]).toMatchObject({ kind: 'guest-service-failed', guest: { vmid: 104 } });
    cluster.unit = STARTING;
    expect(cluster.lives(2)).toEqual([]);
    cluster.unit = {};
    expect(cluster.lives(1)).toEqual([expect.stringMatching(/^mongod in 104 db .*runs/)]);
  });

  test('is found by name or tag, and nothing is asked where none is named', () => {
    const asked = (...services: object[]) => {
      const { memory, at, limits } = new Cluster(services);
      return systemQuestionsToAsk(memory, at, limits).find(({ endpoint }) => endpoint === 'ssh:a/ctunits')?.fields;
    };
    expect(asked()).toBeUndefined();
    expect(asked({ guests: ['db'], units: ['mongod'] }, { tags: ['data'], units: ['mongod.service', 'cron'] })).toEqual(
      {
        containers: [{ vmid: 104, units: ['mongod', 'cron'] }],
      },
    );
  });

  test('that runs at every look but restarts in between is a loop, and old restarts are none', () => {
    const cluster = new Cluster([]).names([{ guests: [104], units: ['mongod'] }]);
    const unit = { restarts: 500 };
    cluster.unit = unit;
    expect(cluster.lives(2)).toEqual([]);
    expect(cluster.lives(8, () => unit.restarts++)).toEqual(['Service RESTARTS in a loop: mongod in 104 db']);
    expect(cluster.lives(14)).toEqual([]);
    expect(cluster.lives(1)).toEqual(['mongod in 104 db runs again']);
  });

  test('that starts slowly is no alarm until ten minutes, and a job that ended well is none', () => {
    const cluster = new Cluster();
    cluster.unit = { ...DEAD, type: 'oneshot' };
    expect(cluster.lives(4)).toEqual([]);
    cluster.unit = STARTING;
    expect(cluster.lives(10)).toEqual([]);
    expect(cluster.lives(1)).toEqual(['Service STUCK: mongod in 104 db']);
  });

  test.each([{ status: 'stopped' }, { lock: 'migrate' }, { uptime: 100 }])(
    'is no alarm in a container with %j',
    (row) => {
      const cluster = new Cluster();
      Object.assign(cluster.guest, row);
      cluster.unit = DEAD;
      expect(cluster.lives(5)).toEqual([]);
    },
  );

  test('stays open and is unknown while nothing can be read', () => {
    const cluster = failing();
    for (const instead of [0, 504, 403, { state: 'ok', facts: 'x' }, { state: 'failed', why: 'it has no systemd' }]) {
      cluster.instead = instead;
      expect(cluster.lives(2)).toEqual([]);
      expect(cluster.report.state).toBe('1 of 1 UNKNOWN');
    }
    expect(cluster.report).toMatchObject({
      unknown: ['Services of 104 db: it has no systemd'],
    });
    const sight = { isLimited: true, hides: () => true, hidden: new Map() };
    const seen = systemReports(cluster.memory.parts).map((report) => visibleSystemReport(report, sight));
    expect(JSON.stringify(seen)).not.toContain('104 db');
  });

  test.each<[string, (cluster: Cluster) => unknown]>([
    ['the container is stopped', ({ guest }) => Object.assign(guest, { status: 'stopped' })],
    ['the container was removed', (cluster) => Object.assign(cluster, { isListed: false })],
    ['the container has the tag ignore-services', ({ guest }) => Object.assign(guest, { tags: 'ignore-services' })],
    ['the config no longer names it', (cluster) => cluster.names([])],
  ])('is not called well when %s', (why, happens) => {
    const cluster = failing();
    happens(cluster);
    expect(cluster.lives(5)).toEqual([expect.stringMatching(`^unseen: mongod in 104.*: ${why}$`)]);
  });

  test('in a guest or under a tag that does not exist, or in a VM, is not OK', () => {
    const { report } = new Cluster([{ guests: ['dbb', 200], tags: ['date'], units: ['mongod'] }]);
    expect([report.state, ...report.unknown!]).toEqual([
      'UNKNOWN',
      'systems.services names the guest dbb, and there is none',
      '200 vm is a VM: services are read only in containers',
      'systems.services names the tag date, and no container has it',
    ]);
  });

  test('must be one unit of some guest', () => {
    const rules = [
      ...['*', '-H', '/x', 'a b', 'getty@', '1'].map((unit) => ({ guests: [104], units: [unit] })),
      { units: ['a'] },
    ];
    expect(rules.filter((rule) => systemsSchema.safeParse({ services: [rule] }).success)).toEqual([]);
  });
});

describe('processes killed for lack of memory', () => {
  test('are posted once with a button for more, and resolved when the container has more', () => {
    const cluster = new Cluster([]);
    Object.assign(cluster.counters, AT_ITS_LIMIT);
    expect(cluster.lives(1)).toEqual(['OUT OF MEMORY: 104 db']);
    expect(cluster.news[0]!.offers).toMatchObject([{ command: 'ct resize', options: { vmid: '104', memory: '2048' } }]);
    const { counters } = cluster;
    const another = () => Object.assign(counters, { kills: counters.kills + 1, atOwnLimit: counters.atOwnLimit + 1 });
    expect(cluster.lives(5, another)).toEqual([]);
    counters.limit *= 2;
    expect(cluster.lives(1)).toEqual(['104 db has 2 GiB of memory now, and no process was killed since']);
  });

  test('before the first look are no news, and the same count after a start of container or node is', () => {
    for (const starts of [{ counters: { cgroup: '2' } }, { node: { boot: 'two' } }]) {
      const cluster = new Cluster([]);
      cluster.memory = blankDetectorMemory('off');
      Object.assign(cluster.counters, AT_ITS_LIMIT);
      expect(cluster.lives(3)).toEqual([]);
      Object.assign(cluster.counters, starts.counters);
      Object.assign(cluster.node, starts.node);
      expect(cluster.lives(1)).toEqual(['OUT OF MEMORY: 104 db']);
    }
  });

  test.each([
    [{ kills: 1, atLimit: 1 }, {}, 'a service in 104 db'],
    [{ kills: 1 }, {}, 'node a, processes killed in 104 db'],
    [{}, { own: { kills: 1, atLimit: 0 } }, 'node a'],
    [{}, { own: { kills: 1, atLimit: 1 } }, 'a service on a'],
    [{}, { vms: { kills: 1, atLimit: 0 } }, 'node a, a VM was killed'],
  ])('%j %j do not blame the limit of a container, and are over after a calm day', (counters, node, title) => {
    const cluster = new Cluster([]);
    Object.assign(cluster.counters, counters);
    Object.assign(cluster.node, node);
    expect(cluster.lives(1)).toEqual([`OUT OF MEMORY: ${title}`]);
    expect(cluster.news[0]!.offers).toBeUndefined();
    cluster.counters.limit *= 2;
    expect(cluster.lives(1)).toEqual([]);
    cluster.at += 25 * 3600;
    expect(cluster.lives(1)).toEqual([expect.stringMatching(/^No process .* was killed for a day$/)]);
  });

  test('in a container that stays stopped are not called over, and with the tag are not posted', () => {
    const cluster = new Cluster([]);
    Object.assign(cluster.counters, AT_ITS_LIMIT);
    cluster.lives(1);
    cluster.guest.status = 'stopped';
    cluster.at += 25 * 3600;
    expect(cluster.lives(1)).toEqual(['unseen: memory of 104 db: it no longer runs on a']);
    Object.assign(cluster.guest, { status: 'running', tags: 'ignore-memory' });
    expect(cluster.lives(2)).toEqual([]);
  });
});

test('a replay without a config has both', () => {
  const text = readFileSync(
    new URL('../../../../fixtures/recordings/systems/services.recording.json', import.meta.url),
    'utf8',
  );
  expect(finalNews(replay(readRecording(text, 'services'))).map(({ kind, incident }) => [kind, incident])).toEqual([
    ['guest-out-of-memory', 'services/memory/104'],
    ['guest-service-failed', 'services/104/mongod'],
  ]);
});
