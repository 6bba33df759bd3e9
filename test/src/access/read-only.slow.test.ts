import { describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../../src/core/text/common-words.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openWithStop, queueShutdown } from '../requests/waiting-requests.ts';

const MINUTES = 60_000;

describe('readonly on', () => {
  test('read-only mode stops what is asked, what waits and what was approved; each refusal says who, why and until when', async () => {
    const world = await openWithStop();
    const { oscar, nina, alice, vera } = world;
    const old = alice.screen(CAN_APPROVE_UNTIL);
    await vera.says('readonly on reason:"for fun"');
    await vera.seesRefusalOf('readonly on');
    await nina.says('readonly on reason:"storage moves" for:2h');
    await oscar.reads('Read-only mode ON: off', 'nina switched it on', 'storage moves', 'readonly off');

    await oscar.reads(
      'stop CT 120',
      'This cannot run now: The bot is in read-only mode',
      'nina switched it on',
      'storage moves',
    );
    await alice.clicks('Approve', old);
    await alice.seesRefusal('approve', 'nina switched it on', 'until', 'storage moves');
    await oscar.says('ct start 115');
    await oscar.seesRefusalOf('ct start', 'nina switched it on', 'storage moves');
    await oscar.says('ct list');
    await oscar.reads('staging');
    await vera.says('readonly show');
    await vera.reads('Read-only mode is ON', 'off', 'nina switched it on');

    await world.restart();
    await oscar.says('ct start 110');
    await oscar.seesRefusalOf('ct start', 'storage moves');
    expect(world.writes()).toEqual([]);

    await nina.says('readonly off');
    await nina.seesRefusalOf('readonly off');
    await alice.says('readonly off');
    await alice.reads('Read-only mode OFF: off can be changed again');
    await alice.clicks('Approve');
    await oscar.reads('CT 120 staging is stopped', 'approved by alice');
    const audit = await world.store.auditOf('readonly');
    expect(audit.map(({ who, body }) => [who, body['on']])).toEqual([
      ['nina', true],
      ['alice', false],
    ]);
  });

  test('in read-only mode, a run that has started continues, and an approved one does not begin', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await queueShutdown(world);
    await alice.says('readonly on reason:"ceph is full"');
    await alice.reads('Read-only mode ON: off', '1 run already started continues');
    world.tasks.release();
    await oscar.reads('CT 120 staging', 'runs', 'approved by alice');
    await oscar.reads(
      'FAILED, nothing changed: shut down CT 120',
      'alice switched it on',
      'ceph is full',
      'Nothing was changed',
    );
    await world.settled();
    expect(world.simulator.effects.count('shutdown', 120)).toBe(0);
  });

  test('read-only mode with for: ends by itself, and requests can be denied meanwhile', async () => {
    const world = await openWithStop();
    const { oscar, alice, nina } = world;
    await oscar.says('ct reboot 103');
    await oscar.seesRequest('reboot CT 103');
    await alice.says('readonly on reason:"a look at the night" for:20min');
    await oscar.reads('stop CT 120', 'This cannot run now');
    await nina.denies(undefined, 'reboot CT 103');
    await oscar.reads('DENIED by nina: reboot CT 103');
    world.clock.passes(21 * MINUTES);
    await world.slack.waitFor(
      () => !oscar.sees().some((text) => text.includes('This cannot run now')),
      'the card without it',
    );
    await alice.clicks('Approve', 'stop CT 120');
    await oscar.reads('CT 120 staging is stopped');
    await alice.says('readonly off');
    await alice.reads('Read-only mode was not ended', 'Read-only mode was not on for off');
  });
});
