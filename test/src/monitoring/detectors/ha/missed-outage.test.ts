import { expect, test } from 'vitest';
import type { DetectorWorld } from '../../../../../src/core/alerts/news.ts';
import type { HaContext, HaMemory } from '../../../../../src/monitoring/detectors/ha/memory.ts';
import {
  jobsDisabledSinceOutage,
  noteEnabledJobs,
  noteJobsDisabledByOutage,
} from '../../../../../src/monitoring/detectors/ha/missed-outage.ts';
import { T0 } from '../../timeline.ts';

const JOB = '103-0';

/** 103 runs on the node `a`, and is replicated to `b`. */
class Site {
  readonly guest = { vmid: 103, node: 'a', status: 'running' };
  readonly guests = { 103: this.guest } as unknown as DetectorWorld['guests'];
  readonly memory: HaMemory = {
    nodes: { a: {}, b: {}, c: {} },
    services: {},
    failed: {},
    jobs: { [JOB]: { guest: 103, target: 'b' } },
    replicas: { [JOB]: { guest: 103, source: 'a', target: 'b', lastSync: T0 } },
  };

  loses(node: string, { backSince }: { backSince?: number } = {}): this {
    const { memory, guests } = this;
    if (backSince) memory.nodes[node]!.backAt = T0 - backSince;
    noteEnabledJobs({ memory, world: { guests }, at: T0 } as HaContext, node, memory.nodes[node]!);
    return this;
  }

  disables(): this {
    this.memory.jobs[JOB]!.disabled = true;
    return this;
  }
}

// biome-ignore format: this is a table
test.each<[string, string, boolean, (site: Site) => unknown]>([
  ['that was disabled during it', 'a', true, (site) => site.loses('a').disables()],
  ['that leads to the node', 'b', true, (site) => site.loses('b').disables()],
  ['between two other nodes', 'c', false, (site) => site.loses('c').disables()],
  ['that is enabled', 'a', false, (site) => site.loses('a')],
  ['that was paused before it', 'a', false, (site) => site.disables().loses('a')],
  ['that was removed', 'a', false, (site) => delete site.loses('a').disables().memory.jobs[JOB]],
  ['that was disabled in an outage just before', 'a', true, (site) => site.loses('a').disables().loses('a', { backSince: 599 })],
  ['that has stayed so since an earlier outage', 'a', false, (site) => site.loses('a').disables().loses('a', { backSince: 600 })],
  ['that an alert about its lost changes follows', 'a', false, (site) => Object.assign(site.loses('a').disables().memory, { aftermath: { a: { jobs: { [JOB]: { vmid: 103, since: T0, disabled: true } } } } })],
  ['of which an earlier release noted nothing', 'a', false, (site) => site.disables()],
])('after an outage, a job %s is named for %s: %s', (_, node, isNamed, happens) => {
  const site = new Site();
  happens(site);
  const named = isNamed ? [{ id: JOB, mayEnable: true }] : [];
  expect(jobsDisabledSinceOutage(site.memory, site.guests, node)).toEqual(named);
});

// biome-ignore format: this is a table
test.each<[string, (site: Site) => unknown]>([
  ['whose guest does not run, since it may have lost its disks', ({ guest }) => Object.assign(guest, { status: 'stopped' })],
  ['whose guest runs on another node than at its last run', ({ guest }) => Object.assign(guest, { node: 'b' })],
  ['that was never seen to run', ({ memory }) => Object.assign(memory, { replicas: {} })],
  ['that keeps lost changes', ({ memory }) => Object.assign(memory, { aftermath: { b: { jobs: { [JOB]: { vmid: 103, since: T0 } } } } })],
  ['that has lost its last run', ({ memory }) => Object.assign(memory, { unexplainedJobs: { [JOB]: { vmid: 103, host: 'a', target: 'b' } } })],
])('nobody is advised to enable a job %s', (_, happens) => {
  const site = new Site().loses('a').disables();
  happens(site);
  expect(jobsDisabledSinceOutage(site.memory, site.guests, 'a')).toEqual([{ id: JOB, mayEnable: false }]);
});

// biome-ignore format: this is a table
test.each<[string, object, string | undefined]>([
  ['while its node is away', { open: {} }, 'a'],
  ['just after its node has returned', { backAt: T0 - 599 }, 'a'],
  ['later', { backAt: T0 - 600 }, undefined],
])('a job that is found disabled %s is put down to the outage, or not', (_, node, blamed) => {
  const { memory } = new Site().loses('a').disables();
  Object.assign(memory.nodes['a']!, node);
  noteJobsDisabledByOutage({ memory, at: T0 });
  expect(memory.disabledByOutage?.[JOB]).toBe(blamed);
});

test.each<[string, (memory: HaMemory) => unknown]>([
  ['enabled', ({ jobs }) => delete jobs[JOB]!.disabled],
  ['removed', ({ jobs }) => delete jobs[JOB]],
])('such a job is remembered over later outages, until it is %s', (_, happens) => {
  const site = new Site().loses('a', { backSince: 1 }).disables();
  const { memory } = site;
  noteJobsDisabledByOutage({ memory, at: T0 });
  site.loses('a', { backSince: 9000 });
  noteJobsDisabledByOutage({ memory, at: T0 });
  expect(memory.disabledByOutage).toEqual({ [JOB]: 'a' });
  happens(memory);
  noteJobsDisabledByOutage({ memory, at: T0 });
  expect(memory.disabledByOutage).toBeUndefined();
});
