import { chmodSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { Secret } from 'otpauth';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openSecondFactors } from '../../../src/app.ts';
import { removeEnrolment } from '../../../src/cli/enrol.ts';
import { CAN_APPROVE_UNTIL, RUN_IT } from '../../../src/core/text/common-words.ts';
import { enrolled, type Phone } from '../../support/fakes/authenticator.ts';
import { openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Codes beside the buttons: what they open, and what whoever has only the chat account gets. */

const RULES = `// What interrupts or destroys takes a second factor.
@id("site.second-factor")
forbid (principal is Person, action in [Action::"disruptive", Action::"destructive"], resource)
unless { context.secondFactor };

// So does starting matomo, which nobody else approves.
@id("site.matomo")
forbid (principal is Person, action == Action::"ct.start", resource is Guest)
when { resource.vmid == 115 }
unless { context.secondFactor };
`;
const HALF_MINUTE = 30_000;
const HOUR = 3_600_000;

let world: World;
const phones: Record<string, Phone> = {};
const keys = () => world.config.keys;
const rebooted = (vmid: number) => world.simulator.effects.count('reboot', vmid);

beforeAll(async () => {
  const directory = site({ 'site.cedar': RULES });
  const admins = Object.entries(PEOPLE).map(([name, { slack, roles }]) => [
    name,
    { slack, roles: name === 'nina' || name === 'vera' ? ['admin'] : [...roles] },
  ]);
  world = await openWorld({ config: { policy: { directory }, people: Object.fromEntries(admins) }, watch: true });
  // Codes change every half minute: a test lets them, never the machine's clock.
  world.clock.stands();
  world.clock.passes(HALF_MINUTE - (world.clock.now() % HALF_MINUTE));
});
afterAll(() => world?.close());

/** A new request to reboot a guest, asked for by Alice, once its own card is there; resolves its id. */
async function asked(vmid: number): Promise<string> {
  // Of two requests the newer one is that of the later millisecond.
  world.clock.passes(1);
  await world.alice.says(`ct reboot ${vmid}`);
  const { id } = await world.becomes('waiting', 'ct reboot');
  await world.alice.reads(
    id,
    `CT ${vmid}`,
    `. oscar, nina or vera ${CAN_APPROVE_UNTIL}`,
    'Each approval needs a second factor',
  );
  return id;
}

async function withdrawn(id: string): Promise<void> {
  await world.alice.cancels(id);
  await world.becomes('withdrawn', 'ct reboot');
}

test('an approver without a second factor is told how to enrol, and the click counts for nothing', async () => {
  const id = await asked(120);
  await world.oscar.clicks('Approve', id);
  await world.oscar.reads('you have no second factor', 'bascule enrol oscar');
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  await withdrawn(id);
});

test('enrolled at the terminal while the bot runs, a code approves, and both are in the audit', async () => {
  phones['oscar'] = await enrolled(world.config, 'oscar', world.clock);
  phones['nina'] = await enrolled(world.config, 'nina', world.clock);
  await world.vera.reads('New second factor: oscar', 'on the bot’s machine');
  const id = await asked(120);
  await world.oscar.types('Approve', phones['oscar'].code(), 'code');
  await world.becomes('done', 'ct reboot');
  expect(rebooted(120)).toBe(1);
  expect((await world.request()).votes).toMatchObject([{ person: 'oscar', kind: 'approve', factor: true }]);
  const entries = await world.store.auditFrom(0, 1000);
  expect(entries.filter(({ kind }) => kind === 'factor').map(({ who, body }) => [who, body['what']])).toEqual([
    ['nina', 'enrolled'],
    ['oscar', 'enrolled'],
  ]);
  expect((await world.store.auditOf(id)).find(({ kind }) => kind === 'vote')?.body).toMatchObject({ factor: true });
});

test('each code opens one request, also after a restart', async () => {
  const code = phones['oscar']!.code();
  const id = await asked(103);
  await world.oscar.types('Approve', code, 'code');
  await world.oscar.reads('each counts for one request');
  await world.restart();
  await world.oscar.types('Approve', code, 'code');
  await world.settled();
  expect(await world.request()).toMatchObject({ id, state: 'waiting', votes: [] });
  world.clock.passes(HALF_MINUTE);
  await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
  await world.becomes('done', 'ct reboot');
});

test('the code of somebody else, or of another minute, is wrong; a phone half a minute off is not', async () => {
  const id = await asked(117);
  await world.nina.types('Approve', phones['oscar']!.code(), 'code');
  await world.nina.reads('the code is wrong');
  await world.nina.types('Approve', phones['nina']!.code(-3 * HALF_MINUTE), 'code');
  await world.nina.types('Approve', phones['nina']!.code(3 * HALF_MINUTE), 'code');
  await world.settled();
  expect(await world.request()).toMatchObject({ id, state: 'waiting', votes: [] });
  await world.nina.types('Approve', phones['nina']!.code(HALF_MINUTE), 'code');
  await world.becomes('done', 'ct reboot');
});

test('where nobody else approves, who asked confirms with a code', async () => {
  await world.oscar.says('ct start 115');
  await world.oscar.reads('start CT 115', 'asked by oscar', 'oscar must confirm and use the second factor');
  world.clock.passes(2 * HALF_MINUTE);
  await world.oscar.types(RUN_IT, phones['oscar']!.code(), 'code');
  await world.becomes('done', 'ct start');
});

test('five wrong codes lock that account alone, tell everybody, and a right code does not open it then', async () => {
  world.clock.passes(2 * HALF_MINUTE);
  const id = await asked(117);
  for (let n = 0; n < 5; n++) await world.oscar.types('Approve', '000000', 'code');
  await world.oscar.reads('too many wrong codes, locked for 15 min');
  await world.alice.reads('WRONG CODES from the account of oscar', id, 'check outside chat');
  await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
  await world.settled();
  expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  const refused = (await world.store.auditOf(id)).filter(({ kind }) => kind === 'refused');
  const why = refused.map(({ body }) => String(body['why']).split(',')[0]);
  expect(why.slice(0, 4)).toEqual(Array(4).fill('Not counted: the code is wrong. The code does not match'));
  expect(why.slice(4)).toEqual(Array(2).fill(expect.stringContaining('too many wrong codes')));
  // Nobody else is any the worse for it.
  await world.nina.types('Approve', phones['nina']!.code(), 'code');
  await world.becomes('done', 'ct reboot');
  world.clock.passes(15 * 60_000);
  const later = await asked(103);
  await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
  await world.becomes('done', 'ct reboot');
  expect((await world.request('ct reboot')).id).toBe(later);
});

describe('what rests on the disk', () => {
  test('without factor.key the code is not looked at, and that costs no try', async () => {
    world.clock.passes(HOUR);
    const id = await asked(117);
    renameSync(join(keys(), 'factor.key'), join(keys(), 'away'));
    for (let n = 0; n < 6; n++) await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
    await world.oscar.reads('factor.key', 'It is missing');
    renameSync(join(keys(), 'away'), join(keys(), 'factor.key'));
    chmodSync(join(keys(), 'factor.key'), 0o644);
    await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
    await world.oscar.reads('Other accounts of this machine may read it');
    expect(await world.request()).toMatchObject({ id, state: 'waiting', votes: [] });
    // Nor does a bot start like that.
    await expect(world.bot.start()).rejects.toThrow('other accounts of this machine may read it');
    chmodSync(join(keys(), 'factor.key'), 0o600);
    await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
    await world.becomes('done', 'ct reboot');
  });

  test('whoever has the store has no secret, and neither do logs, cards and the audit', async () => {
    const folder = join(keys(), '..');
    const files = readdirSync(folder).filter((name) => name.startsWith('bascule.sqlite'));
    expect(files).toContain('bascule.sqlite.factors');
    const bytes = Buffer.concat(files.map((name) => readFileSync(join(folder, name))));
    const said = world.logged.join('\n') + world.alice.sees().join('\n');
    for (const { secret } of Object.values(phones)) {
      const raw = Buffer.from(Secret.fromBase32(secret).bytes);
      for (const form of [raw, secret, raw.toString('hex'), raw.toString('base64')])
        expect(bytes.includes(form)).toBe(false);
      expect(said).not.toContain(secret);
    }
  });
});

describe('a vote given without one', () => {
  test('is none where policy asks for it by now, neither on the card nor right before the run', async () => {
    const id = await asked(120);
    const { fingerprint, place } = await world.request();
    const actor = { platform: 'slack', id: PEOPLE.oscar.slack, name: 'oscar' } as const;
    const vote = { person: 'oscar', kind: 'approve', actor, place, roles: ['operator'], fingerprint } as const;
    await world.store.vote(id, { ...vote, typed: false, factor: false, at: world.clock.now() }, []);
    await world.bot.requests.reassess(id);
    await world.alice.reads(id, `. oscar, nina or vera ${CAN_APPROVE_UNTIL}`, 'Each approval needs a second factor');
    const before = rebooted(120);
    await world.store.changeRequestState(id, ['waiting'], 'approved', { approvedAt: world.clock.now() }, []);
    await world.bot.runner.wake();
    await world.alice.reads(id, 'oscar approved without a second factor');
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
    expect(rebooted(120)).toBe(before);
    await withdrawn(id);
  });

  test('gives way to the same one with it', async () => {
    const id = await asked(120);
    const { fingerprint, place } = await world.request();
    const actor = { platform: 'slack', id: PEOPLE.oscar.slack, name: 'oscar' } as const;
    const vote = { person: 'oscar', kind: 'approve', actor, place, roles: ['operator'], fingerprint } as const;
    await world.store.vote(id, { ...vote, typed: false, factor: false, at: world.clock.now() }, []);
    world.clock.passes(2 * HALF_MINUTE);
    await world.oscar.types('Approve', phones['oscar']!.code(), 'code');
    await world.becomes('done', 'ct reboot');
    expect((await world.request()).votes).toMatchObject([{ person: 'oscar', factor: true }]);
  });
});

describe('a lost phone', () => {
  test('2fa reset needs two other admins, and only the terminal enrols a new phone', async () => {
    const { alice, nina, vera, oscar } = world;
    await enrolled(world.config, 'alice', world.clock);
    phones['vera'] = await enrolled(world.config, 'vera', world.clock);
    world.clock.passes(HOUR);
    await oscar.says('factor reset @alice');
    await alice.reads('remove the second factor of alice', 'This needs 2 approvals');
    const { id } = await world.request();
    await alice.clicks('Approve', id);
    await alice.reads('This is about your own second factor');
    await nina.types('Approve', phones['nina']!.code(), 'code');
    await vera.types('Approve', phones['vera'].code(), 'code');
    await world.becomes('done', 'factor reset');
    expect((await world.request()).id).toBe(id);

    world.clock.passes(1);
    await oscar.says('ct reboot 103');
    await alice.reads('reboot CT 103', 'asked by oscar', 'Each approval needs a second factor');
    await alice.clicks('Approve', (await world.request('ct reboot')).id);
    await alice.reads('you have no second factor', 'bascule enrol alice');
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
    const phone = await enrolled(world.config, 'alice', world.clock);
    await alice.types('Approve', phone.code(), 'code');
    await world.becomes('done', 'ct reboot');
  });

  test('enrol --remove ends a second factor, which is posted in the alerts channel', async () => {
    const factors = openSecondFactors(world.config);
    expect(await removeEnrolment(factors, 'nina', world.clock, 'bascule')).toContain(
      'nina has no second factor any more',
    );
    await factors.close();
    await world.vera.reads('Second factor REMOVED: nina', 'by bascule');
    const id = await asked(117);
    await world.nina.clicks('Approve', id);
    await world.nina.reads('you have no second factor', 'bascule enrol nina');
  });
});
