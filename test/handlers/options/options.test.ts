import { expect, test } from 'vitest';
import { commandNamed, parse } from '../../support/commands/call-command.ts';
import { type BadOptions, expectProblem } from '../../support/commands/refusal-cases.ts';

test('units are read as people write them', () => {
  const read = (options: Record<string, string>) => parse(commandNamed('ct create'), { hostname: 'A', ...options });
  expect(read({ memory: '2G', disk: '1T', cores: '4', start: 'off' })).toMatchObject({
    hostname: 'a',
    memory: 2048,
    disk: 1024,
    cores: 4,
    start: false,
  });
  expect(read({ tags: 'Web; web team-a' })).toMatchObject({ tags: ['web', 'team-a'] });
  expect(parse(commandNamed('ct reboot'), { vmid: '103', timeout: '1m30s' })).toMatchObject({ timeout: 90 });
});

test.each<BadOptions>([
  ['ct create', { hostname: 'a', vmid: '99' }, /must be 100 to/],
  ['ct create', { hostname: 'a', vmid: '1e3' }, /not a vmid/],
  ['ct create', { hostname: 'a', memory: 'lots' }, /"lots" is not a size in MiB/],
  ['ct create', { hostname: 'a', disk: '0' }, /must be 1 to/],
  ['ct create', { hostname: 'a', start: 'maybe' }, /start is yes or no/],
  ['ct create', { hostname: 'a', tags: 'ok,not ok!' }, /"ok!" cannot be a tag/],
  ['ct create', { hostname: 'a', node: 'ovh1;rm' }, /not the name of a node/],
  ['ct shutdown', { vmid: '103', timeout: '5 ages' }, /not a duration/],
  ['ct shutdown', { vmid: '103', timeout: '1h' }, /longer than 15 min/],
  ['replication add', { vmid: '103', target: 'ovh3', schedule: 'mon..fri 22' }, /write mon\.\.fri 22:00/],
  ['replication disable', { job: '103/0' }, /not a replication job/],
  ['approval show', { id: '../x' }, /not a request id/],
  ['ct list', { tag: ' ' }, /tag is empty/],
  ['alert silence', { kind: 'backup-faild' }, /not a kind of alert; the nearest is backup-failed/],
  ['snapshot rollback', { vmid: '103', snapshot: 'v3', start: 'maybe' }, /start is yes or no/],
])('%s %j is answered with %s', expectProblem);
