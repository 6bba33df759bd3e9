import { expect, test } from 'vitest';
import { z } from 'zod';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { fail } from '../../../src/core/failure.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { HOUR, openWithSchedule, passes } from './morning-schedule.ts';

const start = (context: ScheduleContext) => context.requestCommand('ct start', { vmid: '115' });

test('a scheduled task is audited under its own name, and posts nothing when it succeeds', async () => {
  const { world, morning } = await openWithSchedule();
  morning.does = start;
  await world.runs('morning');
  const request = await world.request('ct start');
  expect(request.state).toBe('done');
  expect(world.guest(115)?.running).toBe(true);
  expect(request).toMatchObject({ requester: 'automation:morning', votes: [] });
  expect(request.actor).toEqual({ platform: 'bot', id: 'morning', name: 'morning' });
  expect(world.oscar.sees()).toEqual([]);
  const audit = await world.store.auditOf(request.id);
  expect(audit.map(({ kind }) => kind)).toEqual(
    expect.arrayContaining(['request', 'plan', 'verdict', 'intent', 'outcome']),
  );
  expect(audit.find(({ kind }) => kind === 'request')?.who).toBe('automation:morning');
  await world.oscar.says(`approval show ${request.id}`);
  await world.oscar.reads(request.id, 'automation:morning');
});

test('a scheduled task is subject to policies and checks, and learns why it is refused', async () => {
  const { world, morning } = await openWithSchedule();
  const heard: unknown[] = [];
  morning.does = async ({ requestCommand }) => {
    for (const [command, options] of [
      ['ct destroy', { vmid: '120', confirm: '120' }],
      ['ct create', { hostname: 'x', node: 'ovh1' }],
      ['ct start', { vmid: '999' }],
      ['ct start', { vmid: '101' }],
      ['ct start', { vmid: '115', force: 'yes' }],
    ] as const)
      heard.push((await requestCommand(command, options)).refused);
  };
  const before = await world.asItStands();
  await world.runs('morning');
  expect(heard).toEqual([
    'The guest is running',
    'No policy permits ct.create for Automation::"morning" here.',
    'No container with the number 999 was found',
    'The guest is already running',
    `ct start ${WAS_NOT_RUN}: it has no option force:`,
  ]);
  expect(await world.asItStands()).toEqual(before);
  expect(world.oscar.sees()).toEqual([]);
  const told = await world.store.auditOf('automation:morning');
  expect(told.map(({ kind }) => kind)).toContain('not-planned');
});

test('a schedule’s request that fails is told, with all that is known', async () => {
  const { world, morning } = await openWithSchedule();
  world.simulator.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'startup for container 115 failed' });
  morning.does = start;
  await world.runs('morning');
  expect((await world.request('ct start')).state).toBe('failed');
  await world.oscar.reads(
    'FAILED: start CT 115 matomo on ovh3',
    'startup for container 115 failed',
    'asked by schedule morning',
  );
});

test('where the site wants a person, a schedule’s request waits for one, is told, and then runs', async () => {
  const rules = `@id("site.web") forbid (principal, action in Action::"changes", resource is Guest) when { resource.tags.contains("web") } unless { context.approvals.operator >= 1 };`;
  const { world, morning } = await openWithSchedule({}, { rules });
  morning.does = start;
  await world.runs('morning');
  await world.oscar.seesRequest('start CT 115 matomo', 'asked by schedule morning');
  expect(world.guest(115)?.running).toBe(false);
  await world.vera.clicks('Approve');
  await world.vera.seesRefusal('approve');
  await world.oscar.clicks('Approve');
  await world.becomes('done', 'ct start');
  await world.oscar.reads('approved by oscar');
  expect(world.guest(115)?.running).toBe(true);
});

test('in read-only mode a schedule changes nothing', async () => {
  const { world, morning } = await openWithSchedule({ config: { readonly: true } });
  const heard: unknown[] = [];
  morning.does = async (context) => heard.push((await start(context)).refused);
  await world.runs('morning');
  expect(heard).toEqual([expect.stringContaining('read-only mode')]);
  expect(world.writes()).toEqual([]);
});

test('when a schedule cannot look that is told once, through a restart, and told again when it works', async () => {
  const { world, morning } = await openWithSchedule();
  morning.does = async () => fail('unavailable', { what: 'No keys were read', why: 'GitHub is down', next: 'wait' });
  await world.runs('morning');
  await world.oscar.reads('Schedule FAILED: morning on cluster off', 'GitHub is down', 'Next: wait');
  await world.runs('morning');
  await world.restart();
  await world.runs('morning');
  expect(world.oscar.sees()).toHaveLength(1);
  morning.does = async () => undefined;
  await world.runs('morning');
  await world.oscar.reads('Resolved: schedule morning works again on cluster off', 'GitHub is down');
  expect(world.oscar.sees()).toHaveLength(1);
  // The next trouble is news, so it is a message of its own.
  morning.does = async () => {
    throw new Error('a bug with ghp_0123456789 in it');
  };
  world.clock.passes(1000);
  await world.runs('morning');
  await world.oscar.reads('Schedule FAILED: morning on cluster off', 'This is a defect of Bascule');
  expect(world.oscar.sees()).toHaveLength(2);
  expect(world.oscar.sees().join('\n')).not.toContain('ghp_');
  expect(world.logged.join('')).not.toContain('BROKEN');
});

test('a schedule’s budget is counted from what is stored: a restart gives it no more, a day does', async () => {
  const { world, morning } = await openWithSchedule();
  const heard: unknown[] = [];
  const stop = { vmid: '120' };
  morning.does = async ({ requestCommand }) => {
    const { request, refused } = await requestCommand(world.guest(120)?.running ? 'ct stop' : 'ct start', stop);
    heard.push(request ? 'asked' : refused);
  };
  for (let n = 0; n < 3; n += 1) {
    await world.runs('morning');
    expect((await world.request()).state).toBe('done');
  }
  await world.restart();
  await world.runs('morning');
  await world.runs('morning');
  expect(heard).toEqual([
    'asked',
    'asked',
    'asked',
    'its budget for today is used up',
    'its budget for today is used up',
  ]);
  await world.oscar.reads(
    'Schedule PAUSED: morning on cluster off',
    '3 requests in 24 hours',
    'automations.morning.budget',
  );
  expect(world.oscar.sees()).toHaveLength(1);
  await passes(world, 24 * HOUR + 1000);
  expect(heard.slice(5)).toEqual(['asked']);
});

test('a schedule sees what it may see, knows who is linked, and remembers what it was told to', async () => {
  const { world, morning } = await openWithSchedule({ github: true });
  const heard: Record<string, unknown> = {};
  morning.does = async (context) => {
    heard['guests'] = (await context.reader.guests()).length;
    heard['people'] = await context.people();
    heard['kept'] = await context.recall(z.unknown());
    heard['open'] = (await context.requests(['waiting'])).map(({ command }: RequestRecord) => command);
    await context.remember({ seen: 1 });
  };
  await world.oscar.says('ct start 115');
  await world.becomes('waiting');
  await world.runs('morning');
  // Somebody else's request that merely waits holds back nothing.
  expect(heard).toMatchObject({ guests: 10, kept: undefined, open: [] });
  expect(heard['people']).toContainEqual({ id: 'alice', name: 'alice', github: 'alice-hub' });
  await world.restart();
  await world.runs('morning');
  expect(heard['kept']).toEqual({ seen: 1 });
});
