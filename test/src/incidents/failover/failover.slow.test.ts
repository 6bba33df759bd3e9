import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { open } from '../news-world.ts';

test('the failover thread unfolds in one card, notifies when it is worse and of the order, and ends with who moved where and how much was lost', async () => {
  const { world, take, lost, at, failover, back } = await open();
  const down = [{ vmid: 117, name: 'wiki' }];
  await take(lost({ severity: 'warning', text: `${NODE_UNREACHABLE}: ovh2, for 45 s` }));
  await world.oscar.seesAlert('node-lost', 'ovh2, for 45 s');
  await take(lost({ phase: 'goes-on', text: `${NODE_UNREACHABLE}: ovh2, for 2 min`, facts: { stillDown: down } }));
  await take(failover(103, 'robotoff'), failover(110, 'metabase'));
  await world.oscar.reads(
    'Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase start on ovh3',
    '117 wiki is down',
  );
  const endedAt = at() + 123;
  await take(
    failover(103, 'robotoff', { endedAt, text: 'Failover: 103 robotoff runs on ovh3' }),
    failover(110, 'metabase', { endedAt, text: 'Failover: 110 metabase runs on ovh3' }),
  );
  await world.oscar.reads(
    'Failover from ovh2: 117 wiki DOWN, 103 robotoff and 110 metabase run on ovh3',
    'lost up to 3 min 46 s of changes: 103 robotoff, 110 metabase',
    'Do not start or reconnect ovh2 until',
    '103 robotoff was down at most 2 min 3 s',
    'Started from replica: 103 as of',
    'fenced',
  );
  const top = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === undefined);
  expect(top.slice(2).map((one) => world.slack.visibleText(one))).toEqual([
    expect.stringContaining(`WORSE: ${NODE_UNREACHABLE}: ovh2, for 2 min`),
    expect.stringContaining('Do not start or reconnect ovh2. Failover from ovh2'),
  ]);
  const below = world.slack.messages(OPS).filter(({ threadTs }) => threadTs === top[1]!.ts);
  expect(below.map((one) => world.slack.visibleText(one)).join('\n')).toContain('110 metabase runs on ovh3');

  await take(back());
  const over = await world.oscar.reads(
    'Resolved: ovh2 is back after its failover',
    'It is unknown whether ovh2 still has the lost changes of 103, 110',
  );
  expect(over).not.toMatch(/do not start or reconnect ovh2/i);
  expect(over).not.toContain('[Keep');
});
