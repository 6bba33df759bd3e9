import { describe, expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { enrolled } from '../../support/fakes/authenticator.ts';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { guesses } from '../../support/fakes/guessed-button.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const APPROVED_IN_OPS = `// What is asked for anywhere is approved in #ops.
@id("site.approved-in-ops")
@says("Approve it in #ops.")
forbid (principal, action == Action::"approve", resource)
unless { context.channel == "${OPS}" };
`;

describe('a rule about where people approve', () => {
  test('is held at the click, and lets it run wherever it was asked for', async () => {
    const world = await openTestWorld({
      config: { policy: { directory: site({ 'site.cedar': APPROVED_IN_OPS }) } },
      cluster: { approvals: { shownIn: [{ slack: OPS }] } },
    });
    await world.slack.user(PEOPLE.oscar.slack).says('/pve ct stop 120', { channel: 'C000DEV' }).acked();
    await world.nina.seesRequest('stop CT 120 staging');
    await world.nina.clicks('Approve');
    await world.nina.reads('CT 120 staging is stopped', 'approved by nina');
  });
});

describe('a second factor that was exchanged', () => {
  test('takes the votes along that were given with the old one: its phone may have been stolen', async () => {
    const world = await openTestWorld({ config: { policy: { preset: 'strict' } } });
    const { alice, nina, oscar, vera, clock } = world;
    const lost = await enrolled(world.config, 'nina', clock);
    const phone = await enrolled(world.config, 'oscar', clock);
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await nina.types('Approve', lost.code(), 'code');
    await alice.reads('DESTROY CT 115 matomo', '1 more approval');
    clock.passes(2 * 60_000);
    await enrolled(world.config, 'nina', clock);
    await oscar.types('Approve', phone.code(), 'code');
    await vera.reads(
      'DESTROY CT 115 matomo',
      'nina approved without a second factor that still counts',
      '1 more approval',
    );
    await world.settled();
    expect(world.writes()).toEqual([]);
  });
});

test('a run that had begun nothing when the bot died is looked at again, not done days later', async () => {
  const world = await openTestWorld();
  const { alice, oscar } = world;
  await alice.says('ct destroy 115');
  await alice.confirms('115');
  world.bot.runner.wake = async () => undefined;
  await oscar.clicks('Approve');
  await world.becomes('approved');
  const { id } = await world.request();
  await world.restart(async () => {
    const store = await openStore(world.config.store);
    await store.lead(() => undefined);
    await store.changeRequestState(id, ['approved'], 'running', { startedAt: world.clock.now() }, []);
    await store.close();
    world.clock.passes(48 * 3_600_000);
  });
  await world.becomes('expired');
  await world.settled();
  expect(world.writes()).toEqual([]);
});

describe('a Slack group that somebody deleted', () => {
  test('keeps nobody from denying, withdrawing, stopping or going read-only; what says yes waits, and is told which role is in doubt', async () => {
    const roles = { sre: { slackGroups: ['S0000SRE'] }, operator: { slackGroups: ['S0000OPS'] } };
    const world = await openTestWorld({ config: { roles } });
    const { alice, oscar, nina, mallory } = world;
    world.slack.group('S0000SRE', []);
    world.slack.group('S0000OPS', [PEOPLE.mallory.slack]);
    for (const vmid of [103, 110, 120]) {
      await oscar.says(`ct reboot ${vmid}`);
      await oscar.seesRequest(`reboot CT ${vmid}`);
    }
    world.slack.world.groups.delete('S0000SRE');
    world.clock.passes(11_000);
    await alice.clicks('Approve', 'reboot CT 120');
    await alice.reads('Not counted: your roles are unknown', 'group roles are unknown (sre)');
    // An operator by the other group, which Slack knows of.
    await mallory.denies(undefined, 'reboot CT 120');
    await mallory.reads('DENIED by', 'reboot CT 120');
    await oscar.cancels('reboot CT 110');
    await oscar.reads('reboot CT 110', 'Cancelled by oscar');
    const [waiting] = await world.store.requests({ states: ['waiting'] });
    await nina.says(`run cancel id:${waiting!.id}`);
    await nina.reads('reboot CT 103', 'Cancelled by nina');
    await nina.says('readonly on reason:"who is who?"');
    await nina.reads('Read-only mode ON: off', 'who is who?');
    await alice.says('readonly off');
    await alice.reads(`readonly off ${WAS_NOT_RUN}`, 'group roles are unknown (sre)');
  });

  test('takes nothing from whoever holds its role by the config', async () => {
    const world = await openTestWorld({ config: { roles: { operator: { slackGroups: ['S0000OPS'] } } } });
    await world.oscar.says('ct stop 120');
    await world.alice.clicks('Approve');
    await world.oscar.reads('CT 120 staging is stopped', 'approved by alice');
    await world.mallory.says('ct stop 120');
    await world.mallory.reads(`ct stop ${WAS_NOT_RUN}`, 'group roles are unknown (operator)');
  });
});

describe('broken glass', () => {
  test('ends nobody’s second factor: one stolen account could take them all', async () => {
    const world = await openTestWorld();
    const { alice } = world;
    await enrolled(world.config, 'nina', world.clock);
    await alice.says('factor reset @nina');
    await alice.reads('remove the second factor of nina', 'This needs 2 approvals');
    expect(await alice.reads('This needs 2 approvals')).not.toContain('Emergency override');
    const told = await guesses(world, 'alice', 'break-glass');
    expect(told).toContain(`Emergency override ${NOT_ALLOWED}`);
    expect(told).toContain('bascule enrol');
    await world.settled();
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  });

  test('calls nobody where policy wants a second factor and who broke it has none', async () => {
    const world = await openTestWorld({ config: { policy: { preset: 'strict' } }, watch: true });
    const { alice } = world;
    await alice.says('ct destroy 115');
    await alice.clicks('Emergency override…');
    await alice.reads('you have no second factor', 'bascule enrol alice');
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
  });
});
