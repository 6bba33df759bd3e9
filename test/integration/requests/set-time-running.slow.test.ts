import { describe, expect, test, vi } from 'vitest';
import { snapshots } from '../../../handlers/schedules/snapshots.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Requests with a set time that are held up, or that meet each other. Each story begins on Wednesday at 10:10. */

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
let world: World;
async function open(options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 1000 }, ...options });
}

function withPolicy(text: string): WorldOptions {
  const directory = site({ 'site.cedar': `@id("site.rule") @says("Not so.") ${text}` });
  return { config: { policy: { directory } } };
}

function passes(ms: number): void {
  world.tasks.passes(ms);
  world.clock.passes(ms);
}
const stored = async (id: string) => (await world.store.request(id))!;

async function approve(line: string): Promise<{ id: string; card: string }> {
  const count = async () => (await world.store.requests({})).length;
  const before = await count();
  await world.oscar.says(line);
  await world.slack.waitFor(async () => (await count()) > before, `a request for ${line}`);
  const { id } = await world.request();
  const card = await world.oscar.reads(`${id} · `);
  if (card.includes('[Confirm]')) await world.oscar.clicks('Confirm', id);
  if (card.includes('[Approve]')) await world.nina.clicks('Approve', id);
  await world.becomes('approved');
  return { id, card };
}

const timeComes = async (id: string) => passes((await stored(id)).plan.at!.epochMs - world.clock.now());

/** Lets the time come, and holds the cluster's tasks at that moment. */
async function runUntil(id: string, moment = () => world.writes().length > 0): Promise<void> {
  world.tasks.hold(moment);
  await timeComes(id);
  await world.slack.waitFor(moment, 'the run to get there');
}

async function ends(id: string, state: string): Promise<string> {
  await world.slack.waitFor(async () => (await stored(id)).endedAt, 'the request to end');
  await world.settled();
  const card = await world.oscar.reads(`${id} · `);
  expect((await stored(id)).state, card).toBe(state);
  return card;
}

describe('after the time on its card, a request', () => {
  test('does not reboot a guest whose backup has ended only then, and offers it again', async () => {
    await open();
    const { id, card } = await approve('reboot 120,104 at:22:00');
    expect(card).toContain('No further guest is begun after Wed 13 Jan 22:32');
    await runUntil(id);
    world.guest(104)!.config['lock'] = 'backup';
    world.tasks.release();
    await world.slack.waitFor(() => {
      passes(1000);
      return world.oscar.sees().join().includes('locked (backup)');
    }, 'the wait for the backup');
    passes(5 * HOUR);
    delete world.guest(104)!.config['lock'];
    expect(await ends(id, 'failed')).toMatch(/Stopped, 1 of 2 done[\s\S]*22:32[\s\S]*Not begun: 104/);
    expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/status/reboot']);
    await world.oscar.clicks('Go on with the rest');
    expect((await world.becomes('waiting')).options).toEqual({ vmid: '104' });
  });

  test('starts the guests that went down with their node', async () => {
    await open();
    world.guest(120)!.config['onboot'] = 0;
    const { id } = await approve('node reboot ovh4 down:yes at:22:00');
    await runUntil(id, () => !world.simulator.world.node('ovh4').powered);
    const write = world.store.writeStep.bind(world.store);
    world.store.writeStep = async (row, audit) => {
      await write(row, audit);
      if (row.name === 'reboot' && row.state === 'done') passes(5 * HOUR);
    };
    world.tasks.release();
    await ends(id, 'done');
    expect(world.writes()).toContain('POST /nodes/ovh4/lxc/120/status/start');
  });

  test('moves no further guest off a node, and offers the drain without the time', async () => {
    await open();
    world.simulator.world.state.options.max_workers = 1;
    const { id } = await approve('node drain ovh1 at:22:00');
    await runUntil(id);
    passes(5 * HOUR);
    world.tasks.release();
    expect(await ends(id, 'failed')).toMatch(/Stopped in part[\s\S]*Not begun: .*117/);
    expect(world.writes()).toHaveLength(1);
    await world.oscar.clicks('Go on with the rest');
    expect((await world.becomes('waiting')).plan.at).toBeUndefined();
  });
});

describe('a resize and its reboot', () => {
  const RESIZE = 'resize 200 memory:6G at:22:00';
  const NO_PENDING =
    'forbid (principal, action == Action::"vm.reboot", resource) when { context.riskCodes.contains("pending-settings") };';

  test('both run, and the card of the reboot names the memory', async () => {
    await open();
    const resize = await approve(RESIZE);
    const reboot = await approve('reboot 200 at:22:05');
    expect(reboot.card).toMatch(/pending settings of VM 200.*memory 6144 MiB/);
    await timeComes(resize.id);
    await ends(resize.id, 'done');
    await timeComes(reboot.id);
    await ends(reboot.id, 'done');
    expect(Number(world.guest(200)!.config['memory'])).toBe(6144);
  });

  test.each<[string, () => WorldOptions, object, string]>([
    ['both run', () => ({}), {}, 'done'],
    ['apply nothing else that has become pending', () => ({}), { cores: 3 }, 'expired'],
    ['do not get past a policy on pending settings', () => withPolicy(NO_PENDING), {}, 'expired'],
  ])('that are typed the other way round %s', async (_, options, pending, state) => {
    await open(options());
    const reboot = await approve('reboot 120,200 at:22:05');
    const resize = await approve(RESIZE);
    await timeComes(resize.id);
    await ends(resize.id, 'done');
    Object.assign(world.guest(200)!.pending!, pending);
    await timeComes(reboot.id);
    await ends(reboot.id, state);
  });
});

test('what an earlier request would outdate is refused at once, and what outdates a later one says so', async () => {
  await open();
  const { id } = await approve('migrate 120 ovh1 at:22:00');
  await world.oscar.says('reboot 120 at:22:05');
  await world.oscar.reads(`Request ${id} is approved for Wed 13 Jan 22:00`, 'changes what this plan relies on');
  expect(await world.store.requests({})).toHaveLength(1);
  await world.oscar.says('shutdown 120 at:21:00');
  await world.oscar.reads('shut down CT 120', id, 'will not run');
});

test('a scheduled snapshot of a busy guest is taken afterwards, and one that is overdue is reported', async () => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '6h' } }] };
  await open({ automations: [snapshots], cluster: { alerts: [{ slack: OPS }], house } });
  const taken = () => world.writes().filter((call) => call.endsWith('/120/snapshot')).length;
  const after = async (ms: number) => {
    passes(ms);
    await world.bot.schedules.settled();
    world.bot.schedules.tick();
    await world.bot.schedules.settled();
  };
  await world.runs('snapshots');
  await world.becomes('done');
  world.guest(120)!.config['lock'] = 'backup';
  await after(58 * MINUTE);
  delete world.guest(120)!.config['lock'];
  expect(taken()).toBe(1);
  await after(11 * MINUTE);
  await world.becomes('done');
  expect(taken()).toBe(2);
  expect(world.oscar.sees().join()).not.toContain('NOT possible');
  world.guest(120)!.config['lock'] = 'backup';
  await after(49 * MINUTE);
  await after(50 * MINUTE);
  await world.oscar.reads('Scheduled snapshots NOT possible', 'locked (backup). Overdue since Wed 13 Jan 12:');
});

test('so is the snapshot of a guest that becomes busy between its plan and its run', async () => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '6h' } }] };
  await open({ automations: [snapshots], cluster: { alerts: [{ slack: OPS }], house } });
  await world.runs('snapshots');
  await world.becomes('done');
  const { config } = world.guest(120)!;
  const create = world.store.createRequest.bind(world.store);
  vi.spyOn(world.store, 'createRequest').mockImplementationOnce((request) => {
    config['lock'] = 'backup';
    return create(request);
  });
  passes(58 * MINUTE);
  await world.becomes('failed');
  await world.settled();
  delete config['lock'];
  passes(11 * MINUTE);
  await world.becomes('done');
  expect(world.writes().filter((call) => call.endsWith('/120/snapshot'))).toHaveLength(2);
});
