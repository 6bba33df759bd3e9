import { test } from 'vitest';
import { expectForbidden, openForbidding } from '../../../handlers/checks/quiet-world.ts';
import { site } from '../../../support/fakes/policy-questions.ts';

test('a rule about effects holds for every command that has them, scripts too, and for no other', async () => {
  const file = `${site({ 'flush.sh': '#!/bin/sh\ntrue\n' })}/flush.sh`;
  const script = { file, summary: 'Flush the cache' };
  const scripts = {
    flush: { ...script, guests: [103], risk: 'disruptive' },
    wipe: { ...script, nodes: ['ovh1'], risk: 'destructive' },
  };
  const world = await openForbidding('context.effects.containsAny(["interrupts", "ends-backups"])', { scripts });
  await expectForbidden(world, 'service restart 101 nginx', 'ct reboot 101', 'disk move 103 tank', 'node drain ovh2');
  await expectForbidden(world, 'disk add 103 disk:5 path:/srv/cache backup:no', 'script flush 103', 'script wipe ovh1');
  await world.oscar.says('disk move 200 tank');
  await world.oscar.seesRequest('VM 200');
});
