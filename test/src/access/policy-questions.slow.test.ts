import { DateTime } from 'luxon';
import { describe, expect, test } from 'vitest';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** What a site's own policies can demand besides approvals: a reason, a time, a channel. */

const ZONE = 'Europe/Paris';
const RULES = `
// Stopping needs a reason.
@id("site.stop-says-why")
forbid (principal is Person, action == Action::"ct.stop", resource)
unless { context.reason != "" };

// Reboots are for the hours in which somebody is there.
@id("site.reboot-by-day")
@says("Reboots are for Monday to Friday, 08:00 to 18:00.")
forbid (principal is Person, action == Action::"ct.reboot", resource)
unless { context.weekday <= 5 && context.minuteOfDay >= 480 && context.minuteOfDay < 1080 };

// Shutting down belongs to #ops.
@id("site.shutdown-in-ops")
@says("Ask for a shutdown in #ops.")
forbid (principal is Person, action == Action::"ct.shutdown", resource)
unless { context.channel == "${OPS}" };
`;

const open = () => openTestWorld({ config: { policy: { preset: 'team', directory: site({ 'site.cedar': RULES }) } } });

/** Turns the bot's clock to the next such moment in the cluster's zone. */
function turnTo(world: World, weekday: number, hour: number, minute: number): void {
  const now = DateTime.fromMillis(world.clock.now(), { zone: ZONE });
  const then = now.set({ weekday: weekday as 1, hour, minute, second: 0 });
  world.clock.passes((then > now ? then : then.plus({ weeks: 1 })).diff(now).toMillis());
}

describe('a reason', () => {
  test('that policy demands is asked for in a form, and stands on the card, in approval show and in the audit', async () => {
    const world = await open();
    const { oscar, nina, alice } = world;
    await oscar.says('ct stop 120');
    await nina.reads('stop CT 120 staging', '. alice or nina can approve until', 'oscar must also give a reason');
    await nina.clicks('Approve');
    await nina.reads('nina approved. oscar must give a reason');
    expect((await world.request()).state).toBe('waiting');
    expect(await oscar.fills('Run it…', { reason: '  ' })).toEqual({ 'field-reason': 'Fill in: Why is it needed?' });
    await oscar.fills('Run it…', { reason: 'it eats all the memory\nof ovh4' });
    await nina.reads('CT 120 staging is stopped on ovh4');
    const { id, votes } = await world.request();
    expect(votes.find((vote) => vote.person === 'oscar')).toMatchObject({ reason: 'it eats all the memory of ovh4' });
    await alice.says(`approval show ${id}`);
    await alice.reads('Reason', 'it eats all the memory of ovh4');
    const audit = await world.store.auditOf(id);
    expect(audit.find((entry) => entry.who === 'oscar' && entry.kind === 'vote')?.body).toMatchObject({
      reason: 'it eats all the memory of ovh4',
    });
  });

  test('can be given to any command as reason:, and appears on the card', async () => {
    const { oscar, nina } = await open();
    await oscar.says('ct stop 120 reason:"moves to ovh2"');
    await nina.seesRequest('stop CT 120 staging', 'Reason: moves to ovh2');
    await nina.clicks('Approve');
    await oscar.reads('CT 120 staging is stopped');
    await oscar.says('ct start matomo reason:"was off by mistake"');
    await nina.reads('start CT 115 matomo', 'Reason: was off by mistake');
  });
});

describe('a time and a place', () => {
  test('outside its hours it is refused in the words of the policy; inside it is planned', async () => {
    const world = await open();
    const { oscar } = world;
    turnTo(world, 6, 12, 0);
    await oscar.says('ct reboot 120');
    await oscar.seesRefusalOf('ct reboot', 'Reboots are for Monday to Friday, 08:00 to 18:00.');
    turnTo(world, 1, 9, 0);
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120 staging');
  });

  test('what was asked in time is not done after it, and its card says why', async () => {
    const world = await open();
    const { oscar, alice } = world;
    turnTo(world, 5, 17, 50);
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120 staging');
    world.clock.passes(15 * 60_000);
    await alice.clicks('Approve');
    await oscar.reads(
      'DENIED by policy: reboot CT 120 staging on ovh4',
      'Reboots are for Monday to Friday, 08:00 to 18:00.',
    );
    await world.settled();
    expect(world.writes()).toEqual([]);
  });

  test('in the wrong channel it is refused, with the right one', async () => {
    const world = await open();
    const oscar = world.slack.user('U000OSCAR');
    await oscar.says('/pve ct shutdown 120', { channel: 'C000DEV' }).acked();
    await world.slack.waitFor(
      () =>
        world.slack
          .messages('C000DEV', { as: 'U000OSCAR' })
          .some((one) => world.slack.visibleText(one).includes('Ask for a shutdown in #ops.')),
      'the refusal',
    );
    await world.oscar.says('ct shutdown 120');
    await world.oscar.seesRequest('shut down CT 120 staging');
  });
});
